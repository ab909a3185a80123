#!/bin/bash
# Says what to do with a service that has the command of ZooKeeper's own image, or of Bitnami's.
exec node /opt/ottla/dist/image.cjs no-zookeeper
