#!/bin/sh
# Terraform, as cdktf runs it under `npm run deploy` (deploy.ts).
set -euf
if [ "${1-}" = plan ]; then exec "$BROKERKIT_NODE_PROGRAM" "${0%/*}/check-plan.ts" "$@"; fi
if [ "${1-}" = apply ]; then
  more=$("$BROKERKIT_NODE_PROGRAM" "${0%/*}/check-plan.ts" "$@")
  # Each line is one argument.
  IFS='
'
  set -- "$@" $more
fi
exec "$BROKERKIT_TERRAFORM" "$@"
