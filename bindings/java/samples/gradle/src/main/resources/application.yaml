logging.level.root: warn
spring:
  kafka:
    bootstrap-servers: ${real.address}
    security.protocol: SASL_SSL
    ssl.bundle: missing
  cloud:
    function.definition: bill
    stream:
      bindings:
        bill-in-0: {destination: orders, group: billing, binder: shop}
        bill-out-0: {destination: invoices, binder: bank}
      kafka:
        binder:
          brokers: ${real.address}
          configuration: {security.protocol: SSL, ssl.keystore.location: /missing/shop.jks}
        bindings.bill-in-0.consumer.configuration.security.protocol: SSL
      binders:
        shop.type: kafka
        bank:
          type: kafka
          inherit-environment: false
          environment.spring.cloud.stream.kafka.binder:
            brokers: ["${real.address}"]
            producer-properties:
              security.protocol: SASL_SSL
              sasl.mechanism: PLAIN
              value.serializer: org.apache.kafka.common.serialization.ByteArraySerializer
