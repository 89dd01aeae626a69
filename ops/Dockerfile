# docker build -f ops/Dockerfile -t actorbroker:0.2.0 .        (from the root of the repository)
# docker run -p 9092:9092 -p 9192:9192 -p 127.0.0.1:8080:8080 -v actorbroker:/var/lib/actorbroker actorbroker:0.2.0
# AMQP is off by default. To serve RabbitMQ's clients, publish port 5672, and give this command. It lets guest connect from outside the container.
#   serve --config /etc/actorbroker/standalone.conf --http 0.0.0.0:8080 --amqp 0.0.0.0:5672 --set amqp.loopback.users=none
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:10.0 AS build
ARG TARGETARCH
WORKDIR /source
COPY . .
RUN dotnet publish -c Release src/ActorBroker.Server -a $TARGETARCH --no-self-contained -o /opt/actorbroker

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /opt/actorbroker /opt/actorbroker
COPY ops/bin /opt/actorbroker/bin
COPY ops/docker-entrypoint.sh /opt/actorbroker/
COPY hocon/standalone.conf hocon/cluster.conf hocon/kubernetes.conf /etc/actorbroker/
# A new volume gets the owner of the folder on which it is mounted. APP_UID is the user of the base image without root rights.
# The other folders and the links are those of Kafka's images, which compose files use for volumes and health checks.
RUN install -d -o $APP_UID -g $APP_UID /var/lib/actorbroker /var/lib/kafka /var/lib/kafka/data /bitnami /bitnami/kafka \
    && mkdir -p /opt/kafka /opt/bitnami/kafka && ln -s /opt/actorbroker/bin /opt/kafka/bin && ln -s /opt/actorbroker/bin /opt/bitnami/kafka/bin \
    && for script in /opt/actorbroker/bin/kafka-*.sh; do ln -s "$script" "${script%.sh}"; done
USER $APP_UID
VOLUME /var/lib/actorbroker
# The broker returns the address localhost to clients, which works with the same ports outside. Only Linux hosts reach the container's own address.
ENV PATH=$PATH:/opt/actorbroker:/opt/actorbroker/bin \
    ACTORBROKER_LOG_DIRS=/var/lib/actorbroker/data \
    ACTORBROKER_LISTENERS=PLAINTEXT://0.0.0.0:9092,AKKA://0.0.0.0:9192 \
    ACTORBROKER_ADVERTISED_LISTENERS=PLAINTEXT://localhost:9092,AKKA://localhost:9192
# Ports for clients (Kafka, Akka.Remote, AMQP), for HTTP, and for other brokers.
EXPOSE 9092 9192 5672 8080 4053
# By HTTP, because the ports and logins of clients depend on the configuration. The image has no curl.
HEALTHCHECK --interval=30s --timeout=20s --start-period=1m CMD ["bash", "-c", \
    "(exec 3<>/dev/tcp/127.0.0.1/8080 && printf 'GET /healthz/ready HTTP/1.0\\r\\n\\r\\n' >&3 && grep -q '^HTTP/1.. 200' <&3) || actorbroker topics list"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["serve", "--config", "/etc/actorbroker/standalone.conf", "--http", "0.0.0.0:8080"]
