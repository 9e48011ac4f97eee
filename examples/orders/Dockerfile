# Build the executable first: CGO_ENABLED=0 go build
FROM scratch
COPY orders /orders
USER 1000:1000
ENTRYPOINT ["/orders"]
