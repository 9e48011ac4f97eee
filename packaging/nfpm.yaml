# The Debian package. packaging/build sets the variables.
name: torture
version: ${VERSION}
arch: ${ARCH}
section: devel
priority: optional
maintainer: ${MAINTAINER}
homepage: https://github.com/torture-harness/torture
description: |-
  fault-injection tests for distributed systems
  torture runs a cluster under client load, injects partitions, crashes and
  other faults, and checks the recorded history, in the manner of Jepsen.
  Clusters run in a deterministic simulator, or in containers on a Docker
  Engine.
suggests:
  - docker.io | docker-ce
contents:
  - src: ${TREE}/bin/torture
    dst: /usr/bin/torture
    expand: true
  - src: ${TREE}/share/man
    dst: /usr/share/man
    type: tree
    expand: true
  - src: ${TREE}/share/bash-completion/completions/torture
    dst: /usr/share/bash-completion/completions/torture
    expand: true
  - src: ${TREE}/share/zsh/site-functions/_torture
    dst: /usr/share/zsh/vendor-completions/_torture
    expand: true
  - src: ${TREE}/share/fish/vendor_completions.d/torture.fish
    dst: /usr/share/fish/vendor_completions.d/torture.fish
    expand: true
  - src: ${TREE}/share/doc/torture
    dst: /usr/share/doc/torture
    type: tree
    expand: true
