name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26.x"
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq flake8 mypy node-typescript eslint
      - run: make lint test
      - run: make release
      - run: make release-check
      # Go ignores a tag that is no version of this module, and the release would be a snapshot.
      - name: Compare the version with the tag
        run: |
          if [ ! -f "dist/torture_${GITHUB_REF_NAME#v}_amd64.deb" ]; then
            echo "::error::The files in dist/ do not have the version $GITHUB_REF_NAME. Use a tag such as v0.3.0, and only one for a commit."
            exit 1
          fi
      - name: Publish the files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          case $GITHUB_REF_NAME in *-*) prerelease=true ;; *) prerelease=false ;; esac
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes --prerelease=$prerelease dist/*
      - name: Publish the image
        env:
          REGISTRY: ${{ vars.IMAGE_REGISTRY }}
          REGISTRY_USER: ${{ vars.IMAGE_REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.IMAGE_REGISTRY_TOKEN }}
        run: |
          if [ -z "$REGISTRY" ]; then
            echo "::warning::The image is in no registry, since the repository's variable IMAGE_REGISTRY is not set. See docs/internals/checklists.md#release."
            exit 0
          fi
          if [ -z "$REGISTRY_USER" ] || [ -z "$REGISTRY_TOKEN" ]; then
            echo "::error::Set the repository's variable IMAGE_REGISTRY_USER and its secret IMAGE_REGISTRY_TOKEN to a login for $REGISTRY."
            exit 1
          fi
          docker login "$REGISTRY" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_TOKEN"
          version=${GITHUB_REF_NAME#v}
          image=$REGISTRY/${GITHUB_REPOSITORY,,}:$version
          for arch in amd64 arm64; do
            docker load --input "dist/torture_${version}_image_$arch.tar.gz"
            docker tag "torture:$version" "$image-$arch"
            docker push "$image-$arch"
          done
          docker manifest create "$image" "$image-amd64" "$image-arm64"
          docker manifest push "$image"
