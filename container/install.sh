#!/bin/sh
# For the Dockerfile: makes the user, the folders and the links of the image.
set -eu

useradd --uid 1001 --gid 0 --home-dir /home/kafka --shell /bin/bash kafka
ln -s /opt/kafka/node_modules/node-linux-*/bin/node /usr/local/bin/node

# Commands and compose files that were written for other images find the same paths here.
mkdir -p /etc/kafka/docker /etc/kafka/secrets /etc/confluent/docker /mnt/shared/config /opt/bitnami/scripts/kafka
ln -s /opt/kafka /opt/bitnami/kafka
for script in /etc/kafka/docker/run /etc/kafka/docker/launch /etc/confluent/docker/run /etc/confluent/docker/launch \
  /opt/bitnami/scripts/kafka/run.sh /run.sh /usr/bin/start-kafka.sh; do
  ln -s /opt/kafka/container/run.sh "$script"
done
for script in /opt/kafka/bin/*.sh; do ln -s "$script" "/usr/bin/$(basename "$script" .sh)"; done
ln -s /opt/kafka/container/cub.ts /usr/bin/cub
# Other images work in /, so their users type ./opt/….
ln -s /opt /opt/kafka/opt

# write_script FILE LINE
write_script() {
  printf '#!/bin/sh\n%s\n' "$2" > "$1"
  chmod 775 "$1"
}
for script in /entrypoint.sh /opt/bitnami/scripts/kafka/entrypoint.sh; do write_script "$script" 'exec "$@"'; done
# run.sh does the work of these steps. Start commands call them, edit them, and add lines for Kafka's own storage.
for script in /etc/confluent/docker/configure /etc/confluent/docker/ensure /opt/bitnami/scripts/kafka/setup.sh; do
  write_script "$script" 'exit 0'
done
touch /etc/confluent/docker/bash-config

# main.ts writes the settings in use there.
rm /opt/kafka/config/server.properties

# A new volume gets the owner of its folder in the image. Group 0 may write, because OpenShift chooses any user in it.
for folder in /var/lib/kafka/data /bitnami /bitnami/kafka /bitnami/kafka/data /kafka /tmp/kraft-combined-logs /tmp/kafka-logs \
  /home/kafka /opt/kafka/config /opt/kafka/logs /var/cache/brokerkit /etc/confluent/docker; do
  install -d -o 1001 -g 0 -m 775 "$folder"
done
