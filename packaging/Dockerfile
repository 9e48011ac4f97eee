# The image has the static executable, and two folders in which any user may write.
# packaging/build puts them into root.tar, since ADD keeps the modes of an archive.
FROM scratch
ADD root.tar /
WORKDIR /work
ENTRYPOINT ["/usr/bin/torture"]
CMD ["--help"]
