# The image in which the wheel and the npm package run the command on a Mac. Its context has a folder for each processor.
FROM debian:bookworm-slim
# Registries need the certificates, and deploys need git for their old side. The project belongs to a user of the host.
RUN apt-get update \
    && apt-get install --yes --no-install-recommends ca-certificates git \
    && git config --system safe.directory '*' \
    && mkdir -m 1777 /cache \
    && rm -rf /var/lib/apt/lists/*
# It is on the PATH only if the container has Docker's socket.
COPY --from=docker:cli /usr/local/bin/docker /opt/docker/docker
COPY . /opt/stormglass
RUN install "/opt/stormglass/$(uname -m)/stormglass" /usr/local/bin \
    || { echo "This package has no command for $(uname -m). Install one that was built for both processors."; false; }
ENV STORMGLASS_CACHE=/cache
ENTRYPOINT ["stormglass"]
