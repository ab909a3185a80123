# Builds the image with Docker, and starts it with the real Kafka modules of Testcontainers. The release calls this workflow for
# these tests, and later again with `publish`, which needs the variable IMAGE_NAME and the secrets IMAGE_USER and IMAGE_TOKEN.
name: image

on:
  push:
    branches: [main]
  workflow_call:
    inputs:
      publish:
        description: Push the image instead of testing it
        type: boolean
        default: false
    secrets:
      IMAGE_USER:
        required: false
      IMAGE_TOKEN:
        required: false

permissions:
  contents: read

env:
  # Modules read the tag as the version of Confluent's platform, whose 8.4 has Kafka 4.4.
  CONFLUENT_TAG: 8.4.0

jobs:
  # test/e2e/image/guest.sh runs the named steps of this job by hand.
  modules:
    if: ${{ !inputs.publish }}
    strategy:
      fail-fast: false
      matrix:
        # The release pushes an image for each of these processors.
        os: [ubuntu-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: '26'
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: '25'
      - uses: actions/setup-go@v6
        with:
          go-version-file: test/e2e/image/modules/go/go.mod
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: '8.0'
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq kcat
      - name: Libraries
        working-directory: test/e2e/image/modules
        run: |
          (cd java && mvn -q -B dependency:copy-dependencies)
          (cd go && go build -o main .)
          (cd python && python -m venv venv && venv/bin/pip install -q -r requirements.txt)
          (cd node && npm install --no-audit --no-fund)
      - run: docker build -f image/Containerfile -t ottla .
      # With 7.9.0, Node's module takes its way for ZooKeeper.
      - name: Tags
        run: |
          pinned="$(image/pinned-tag "$CONFLUENT_TAG")"
          for tag in "$CONFLUENT_TAG" "$pinned" 7.9.0; do docker tag ottla "ottla:$tag"; done
          echo "PINNED_TAG=$pinned" >>"$GITHUB_ENV"
      - name: Without variables, and a clean stop
        run: |
          docker run -d --name kafka -p 9092:9092 "ottla:$CONFLUENT_TAG"
          docker exec kafka cub kafka-ready -b localhost:9092 1 400
          test/e2e/image/modules/round-trip localhost:9092
          docker stop kafka
          test "$(docker wait kafka)" = 0
          docker rm -v kafka
      - name: Volumes
        run: test/e2e/image/modules/volumes "ottla:$CONFLUENT_TAG"
      - name: Java
        working-directory: test/e2e/image/modules/java
        run: java -cp 'target/dependency/*' Modules.java
      - name: Go
        working-directory: test/e2e/image/modules/go
        run: ./main
      - name: Python
        working-directory: test/e2e/image/modules/python
        run: venv/bin/python main.py
      - name: Node
        working-directory: test/e2e/image/modules/node
        run: node main.mjs
      - name: .NET
        working-directory: test/e2e/image/modules/dotnet
        run: dotnet run

  publish:
    if: inputs.publish
    runs-on: ubuntu-latest
    environment: release
    timeout-minutes: 45
    env:
      IMAGE_NAME: ${{ vars.IMAGE_NAME }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - name: Log in
        env:
          IMAGE_USER: ${{ secrets.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
        run: |
          : "${IMAGE_NAME:?set this repository variable}" "${IMAGE_USER:?set this secret}" "${IMAGE_TOKEN:?set this secret}"
          # The first part of a name is a registry if it has a dot or a port. Other names belong to Docker's default one.
          registry=()
          if [[ ${IMAGE_NAME%%/*} == *[.:]* ]]; then registry=("${IMAGE_NAME%%/*}"); fi
          docker login --username "$IMAGE_USER" --password-stdin "${registry[@]}" <<<"$IMAGE_TOKEN"
      - name: Push
        run: |
          version="$(jq -r .version package.json)"
          pinned="$(image/pinned-tag "$CONFLUENT_TAG")"
          docker buildx build --push --platform linux/amd64,linux/arm64 -f image/Containerfile \
            --label "org.opencontainers.image.version=$version" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            -t "$IMAGE_NAME:$version" -t "$IMAGE_NAME:$pinned" -t "$IMAGE_NAME:$CONFLUENT_TAG" -t "$IMAGE_NAME:latest" .
