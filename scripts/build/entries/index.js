const { api } = require('./library.js')('library');
exports.ClusterError = api.ClusterError;
exports.KafkaError = api.KafkaError;
exports.startBroker = api.startBroker;
exports.startCluster = api.startCluster;
