# One image with the programs of the project: consul, and on Kubernetes consul-operator and consul-registrator.

# The project files alone, so that a change of the sources does not download the packages again.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS projects
WORKDIR /src
COPY . .
RUN find . -type f ! -name '*.csproj' ! -name '*.props' ! -name '*.targets' ! -name global.json -delete && find . -type d -empty -delete

FROM mcr.microsoft.com/dotnet/sdk:11.0 AS programs
# The native compiler needs a linker, and the SBOM needs jq.
RUN apt-get update && apt-get install -y --no-install-recommends gcc jq libc6-dev zlib1g-dev && rm -rf /var/lib/apt/lists/*
# Compilers allocate much and exit soon. They are faster with a young generation of 256 MiB, and without instrumented code.
ENV DOTNET_GCgen0size=10000000 DOTNET_TieredPGO=0
WORKDIR /src
COPY --from=projects /src .
RUN dotnet restore agent/K8sConsul.Cli && dotnet restore operator/K8sConsul.Operator
COPY .editorconfig ./
COPY agent agent
COPY operator operator
COPY registrator registrator
# The commit that `consul version` reports.
ARG REVISION=
RUN agent/Packaging/publish -p:SourceRevisionId=$REVISION
RUN install -D -t /out artifacts/publish/K8sConsul.Cli/release/consul artifacts/publish/K8sConsul.Operator/release/consul-operator
RUN agent/Packaging/notices /out/doc artifacts/bin/*/release*/consul*.deps.json

# A system of busybox, curl, jq, iptables, and the libraries that they and .NET load: a tenth of the one that they are taken from. tini is process 1: it reaps the
# orphans of script checks and of "docker exec", and passes signals on. With it no program has to do that itself.
FROM mcr.microsoft.com/dotnet/runtime-deps:11.0 AS system
RUN apt-get update && apt-get install -y --no-install-recommends busybox-static ca-certificates curl iptables jq tini && rm -rf /var/lib/apt/lists/*
WORKDIR /system
RUN mkdir -p bin etc/ssl/certs tmp usr/bin usr/lib/ssl usr/local/bin usr/share consul/data consul/config \
 && cp /bin/busybox bin/ && for name in $(busybox --list); do [ "$name" = busybox ] || ln -s busybox "bin/$name"; done \
 && for file in /usr/bin/curl /usr/bin/jq /usr/bin/setpriv /usr/bin/tini $(ldconfig -p | grep -oE '/[^ ]*/lib(dl|pthread|resolv|rt|ssl|stdc\+\+)\.so\.[0-9]+$'); do \
      cp -L --parents "$file" $(ldd "$file" | grep -oE '/[^ ]+') .; done \
 # For `consul connect redirect-traffic`: both backends, with the extensions that its rules use.
 && for file in /usr/sbin/xtables-*-multi $(ls /usr/lib/*/xtables/* | grep -E '_(standard|tcp|udp|owner|comment|REDIRECT|DNAT|REJECT)\.so$'); do \
      cp -L --parents "$file" $(ldd "$file" | grep -oE '/[^ ]+') .; done \
 && cp -P /usr/sbin/ip*tables-nft* /usr/sbin/ip*tables-legacy* usr/sbin/ && mkdir run \
 && cp -r /usr/share/zoneinfo usr/share/ \
 && cp /etc/ssl/certs/ca-certificates.crt etc/ssl/certs/ && ln -s /etc/ssl/certs/ca-certificates.crt usr/lib/ssl/cert.pem \
 # The numbers of the official image's user, so that volumes go from one image to the other.
 && printf 'root:x:0:0:root:/:/bin/sh\nconsul:x:100:1000::/consul:/bin/false\nnobody:x:65534:65534::/:/bin/false\n' >etc/passwd \
 && printf 'root:x:0:\nconsul:x:1000:\nnogroup:x:65534:\n' >etc/group \
 && chown -R 100:1000 consul \
 # Whoever the container runs as may keep data, as in /tmp.
 && chmod 1777 tmp consul/data consul/config
# For each package that a file was taken from: its licence, and its entry in the database that vulnerability scanners read.
RUN cp --parents /usr/lib/os-release . && ln -s ../usr/lib/os-release etc/ && mkdir -p var/lib/dpkg \
 && cp -r --parents /usr/share/common-licenses . && { [ ! -f /etc/debian_version ] || cp /etc/debian_version etc/; } \
 && { [ ! -f /etc/lsb-release ] || cp /etc/lsb-release etc/; } \
 # A package may list a file with or without /usr. No package lists the bundle of certificates, which is generated.
 && find . -type f | sed -E 's|^\.(/usr)?(.*)|\2\n/usr\2|' >/tmp/files \
 && packages=$({ echo ca-certificates; grep -lFxf /tmp/files /var/lib/dpkg/info/*.list | xargs basename -s .list; } | sort -u) \
 && dpkg-query --status $packages >var/lib/dpkg/status \
 && for package in $packages; do install -D -m 644 -t "usr/share/doc/${package%:*}" "/usr/share/doc/${package%:*}/copyright" || exit; done

FROM scratch
COPY --from=system /system /
COPY agent/docker-entrypoint.sh /usr/local/bin/
COPY --from=programs /out/consul /out/consul-operator /bin/
COPY --from=programs /out/doc /usr/share/doc/k8s-consul
RUN ln -s consul /bin/consul-template && ln -s consul /bin/consul-cni && ln -s consul-operator /bin/consul-registrator
ENV PATH=/usr/local/bin:/usr/bin:/bin CONSUL_DATA_DIR=/consul/data CONSUL_CONFIG_DIR=/consul/config
# On a kernel in FIPS mode, Ubuntu's OpenSSL would use only the FIPS provider, which this image does not have.
ENV OPENSSL_FORCE_FIPS_MODE=0
VOLUME /consul/data
EXPOSE 8300 8301 8301/udp 8302 8302/udp 8500 8600 8600/udp
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["agent", "-dev", "-client", "0.0.0.0"]
