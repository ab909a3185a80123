package dev.ottla.junit;

import dev.ottla.OttlaBroker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.*;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/**
 * Gives each Spring context of an {@link Ottla} test a broker, which ends after that context. Contexts must not share a broker: the
 * listeners of a cached context would take the partitions of the running test. Spring finds this class in spring.factories.
 */
final class SpringBrokers implements ContextCustomizerFactory {
    private static final List<String> ADDRESS_PROPERTIES = List.of("spring.kafka.bootstrap-servers", "spring.kafka.consumer.bootstrap-servers",
            "spring.kafka.producer.bootstrap-servers", "spring.kafka.streams.bootstrap-servers", "spring.cloud.stream.kafka.binder.brokers",
            "spring.embedded.kafka.brokers");

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        Ottla options = TestContextAnnotationUtils.findMergedAnnotation(testClass, Ottla.class);
        return options == null ? null : new Customizer(options);
    }

    static SharedBroker of(ExtensionContext context) { return SpringExtension.getApplicationContext(context).getBean(SharedBroker.class); }

    static boolean isAutowired(ParameterContext parameter, ExtensionContext context) {
        return new SpringExtension().supportsParameter(parameter, context);
    }

    /** Equal options make equal customizers, so that Spring reuses its context. */
    private record Customizer(Ottla options) implements ContextCustomizer {
        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            // In a hierarchy of contexts, the children use the broker and the properties of the root.
            if (context.getParent() != null && context.getParent().containsBean("ottlaBroker")) return;
            SharedBroker shared = SharedBroker.start(options);
            OttlaBroker broker = shared.broker();
            var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
            beans.registerSingleton("ottlaBroker", broker);
            beans.registerSingleton("ottlaSharedBroker", shared);
            // Spring destroys beans in reverse order, so all clients close before the broker does.
            beans.registerDisposableBean("ottlaBroker", broker::close);
            Map<String, Object> properties = new HashMap<>();
            for (String name : ADDRESS_PROPERTIES) properties.put(name, broker.bootstrapServers());
            broker.clientProperties().forEach((name, value) -> properties.put("spring.kafka.properties." + name, value));
            if (broker.schemaRegistryUrl() != null) properties.put("spring.kafka.properties.schema.registry.url", broker.schemaRegistryUrl());
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("ottla", properties));
        }
    }
}
