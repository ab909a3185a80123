# Publishes the version of a tag. docs/internals/releasing.md lists the accounts, secrets and variables that it needs.
# Nothing is published unless all tests have passed, also those of the image. Each registry has a job of its own, so a failed one
# can be run again. npm comes first, because only there can the owner still reject the version.
name: release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  # macOS and Windows have never run the tests, so they cannot hold up a release. Nor can a Node that came out today.
  test:
    uses: ./.github/workflows/test.yml
    with:
      systems: '["ubuntu-latest"]'
      nodes: '["20", "22", "24"]'

  test-image:
    uses: ./.github/workflows/image.yml

  # The full run includes the data and programs of all earlier releases. It builds the release's files with a throwaway key, so that no
  # test sees the real one.
  full:
    uses: ./.github/workflows/full.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '26'
          package-manager-cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - name: Check the secrets and variables before any registry gets the version
        run: |
          test -z "${MISSING// /}" || { echo "::error::docs/internals/releasing.md explains what is missing: $MISSING"; exit 1; }
        env:
          MISSING: >-
            ${{ !secrets.RELEASE_GPG_KEY && 'RELEASE_GPG_KEY' || '' }}
            ${{ !secrets.CENTRAL_USER && 'CENTRAL_USER' || '' }}
            ${{ !secrets.CENTRAL_TOKEN && 'CENTRAL_TOKEN' || '' }}
            ${{ !vars.IMAGE_NAME && 'IMAGE_NAME' || '' }}
            ${{ !secrets.IMAGE_USER && 'IMAGE_USER' || '' }}
            ${{ !secrets.IMAGE_TOKEN && 'IMAGE_TOKEN' || '' }}
      - run: npm ci --ignore-scripts
      - run: npm run release
        env:
          RELEASE_DEVELOPER: ${{ vars.RELEASE_DEVELOPER }}
          RELEASE_EMAIL: ${{ vars.RELEASE_EMAIL }}
          RELEASE_GPG_KEY: ${{ secrets.RELEASE_GPG_KEY }}
          RELEASE_GPG_PASSPHRASE: ${{ secrets.RELEASE_GPG_PASSPHRASE }}
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: release
          if-no-files-found: error

  npm:
    needs: [test, test-image, full, build]
    runs-on: ubuntu-latest
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v5
        with:
          node-version: '26'
          package-manager-cache: false
      - uses: actions/download-artifact@v7
        with:
          name: release
      # The manual of npm 12 is the first to say that staging can create a package.
      - run: npm install --global npm@12.2.3
      # The version becomes public when the owner approves it. Without a token, npm logs in as a trusted publisher.
      - run: |
          if [[ "$(npm view "ottla@${GITHUB_REF_NAME#v}" dist.shasum)" == "$(sha1sum ./ottla-*.tgz | cut -d' ' -f1)" ]]; then
            echo 'The owner has already published this tarball.'
            exit
          fi
          if [[ -n $NPM_TOKEN ]]; then
            registry="$(npm config get registry)"
            npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          fi
          npm stage publish --provenance --access public ./ottla-*.tgz
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}

  pypi:
    needs: npm
    runs-on: ubuntu-latest
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          # A second run goes on where the first has stopped.
          skip-existing: true

  maven-central:
    needs: npm
    runs-on: ubuntu-latest
    environment: release
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      # The action writes the checksums itself.
      - run: unzip ottla-*-maven-bundle.zip -x '*.md5' '*.sha1' -d bundle
      - uses: spring-io/central-publish-action@v0.4.0
        with:
          dir: bundle
          token-name: ${{ secrets.CENTRAL_USER }}
          token: ${{ secrets.CENTRAL_TOKEN }}

  github:
    needs: npm
    runs-on: ubuntu-latest
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - run: |
          notes="The changes are in [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "$notes" SHA256SUMS ottla-*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  image:
    needs: npm
    uses: ./.github/workflows/image.yml
    with:
      publish: true
    secrets:
      IMAGE_USER: ${{ secrets.IMAGE_USER }}
      IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
