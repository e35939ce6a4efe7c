# Installs the Debian package from scripts/package. Build that package on the same Debian release as this image.
FROM debian:12-slim
COPY dist/arbutus_*.deb /tmp/
# Further Debian packages, such as those of functions.yaml.
ARG PACKAGES=
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/arbutus_*.deb $PACKAGES \
    && rm -rf /tmp/arbutus_*.deb /var/lib/apt/lists/*
USER arbutus
VOLUME /var/lib/arbutus
EXPOSE 7480/tcp 7480/udp 8480/tcp
ENTRYPOINT ["arbutus", "node"]
