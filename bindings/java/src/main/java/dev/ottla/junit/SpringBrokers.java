package dev.ottla.junit;

import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.*;
import org.springframework.test.context.junit.jupiter.SpringExtension;
import org.springframework.util.ClassUtils;

/**
 * Gives each Spring context of an {@link Ottla} test a broker, which ends after that context. Contexts must not share a broker: the
 * listeners of a cached context would take the partitions of the running test. Spring finds this class in spring.factories.
 */
final class SpringBrokers implements ContextCustomizerFactory {
    private static final String STREAMS_FACTORY = "org.springframework.kafka.config.StreamsBuilderFactoryBean";
    private static final long MAX_STREAMS_START_NS = 60_000_000_000L;

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        Ottla options = TestContextAnnotationUtils.findMergedAnnotation(testClass, Ottla.class);
        return options == null ? null : new Customizer(options, testClass);
    }

    /** Returns the broker of the test's context. The first use starts the context. */
    static SharedBroker of(ExtensionContext test) {
        ApplicationContext context = SpringExtension.getApplicationContext(test);
        SharedBroker shared = context.getBean(SharedBroker.class);
        shared.prepare(() -> finishStart(context));
        return shared;
    }

    /** Returns null when the context has no broker, as that of a nested class that overrides its configuration. */
    static SharedBroker find(ExtensionContext test) {
        return SpringExtension.getApplicationContext(test).containsBean("ottlaBroker") ? of(test) : null;
    }

    /** Returns a test for a running context, which does not start it. */
    static BooleanSupplier hasContext(Class<?> testClass) {
        return new TestContextManager(testClass).getTestContext()::hasApplicationContext;
    }

    static boolean isAutowired(ParameterContext parameter, ExtensionContext context) {
        return new SpringExtension().supportsParameter(parameter, context);
    }

    /** Kafka Streams creates its internal topics in its first rebalance. They must belong to the context, and not to the first test. */
    private static void finishStart(ApplicationContext context) {
        SpringGuard guard = context.getBean("ottlaGuard", SpringGuard.class);
        if (!guard.unknownNames().isEmpty())
            throw new IllegalArgumentException("untouched of @Ottla has names that no bean and no property has: " + guard.unknownNames());
        if (!ClassUtils.isPresent("org.apache.kafka.streams.KafkaStreams", context.getClassLoader())) return;
        long start = System.nanoTime();
        for (String type : List.of(STREAMS_FACTORY, "org.apache.kafka.streams.KafkaStreams")) {
            if (!ClassUtils.isPresent(type, context.getClassLoader())) continue;
            Map<String, ?> beans = context.getBeansOfType(ClassUtils.resolveClassName(type, context.getClassLoader()), false, false);
            beans.forEach((name, bean) -> {
                Object streams = type.equals(STREAMS_FACTORY) ? Clients.call(bean, "getKafkaStreams") : bean;
                if (streams == null) return;
                guard.redirect(streams, name.replace("&", ""));
                while (String.valueOf(Clients.call(streams, "state")).equals("REBALANCING") && System.nanoTime() - start < MAX_STREAMS_START_NS
                        && !Thread.currentThread().isInterrupted())
                    LockSupport.parkNanos(10_000_000);
            });
        }
    }

    /** Equal options make equal customizers, so that Spring reuses its context for other classes. */
    private record Customizer(Ottla options, Class<?> testClass) implements ContextCustomizer {
        @Override
        public boolean equals(Object other) { return other instanceof Customizer customizer && options.equals(customizer.options); }

        @Override
        public int hashCode() { return options.hashCode(); }

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            SharedBroker shared;
            // In a hierarchy of contexts, the children use the broker of the root.
            if (context.getParent() != null && context.getParent().containsBean("ottlaBroker")) {
                shared = context.getParent().getBean(SharedBroker.class);
            } else {
                shared = new SharedBroker(new Start(options, context.getEnvironment()::resolvePlaceholders));
                var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
                beans.registerSingleton("ottlaBroker", shared.broker);
                beans.registerSingleton("ottlaSharedBroker", shared);
                // Spring destroys beans in reverse order, so all clients close before the broker does.
                beans.registerDisposableBean("ottlaBroker", shared.broker::close);
            }
            SpringGuard.install(context, new ClientSettings(shared.broker, options), options);
            if (shared.embedded != null) context.addBeanFactoryPostProcessor(beans -> standIn(shared, beans));
        }

        /** This runs when all beans are defined and none is built. A context that has an EmbeddedKafkaBroker keeps it. */
        private void standIn(SharedBroker shared, ConfigurableListableBeanFactory beans) {
            if (beans.containsBean(Embedded.BEAN_NAME)
                    || BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, Embedded.TYPE, true, false).length > 0) return;
            beans.registerSingleton(Embedded.BEAN_NAME, shared.embedded);
            shared.standsIn = true;
            SystemProperties.point(testClass, shared);
        }
    }
}
