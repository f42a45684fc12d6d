# The image that Nomad starts in Envoy's place: the main image, with the name envoy for the proxy and another entry point.
ARG IMAGE=k8s-consul
FROM $IMAGE
COPY nomad-entrypoint.sh /usr/local/bin/
RUN ln -s consul /bin/envoy
ENTRYPOINT ["nomad-entrypoint.sh"]
CMD ["--help"]
