#!/bin/sh
# npm run launchers writes this file.
script=$(readlink -f -- "$0")
. "${script%/bin/*}/packaging/launch.sh"
launch "${script%/bin/*}" kafka-get-offsets "$@"
