package dev.ottla.junit;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.*;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.InstantiationAwareBeanPostProcessor;
import org.springframework.context.*;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.ClassUtils;

/**
 * Keeps the clients of one Spring context at the broker of the test. It looks at each bean before and after its initialization, and at
 * all beans once more before listeners and streams start.
 */
final class SpringGuard implements SmartLifecycle, ApplicationListener<ContextRefreshedEvent> {
    /** The names of the interface in Boot 3 and in Boot 4. */
    private static final List<String> CONNECTION_DETAILS = List.of("org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails",
            "org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails");
    private final ConfigurableApplicationContext context;
    private final ClientSettings settings;
    private final List<String> untouched;
    private final SpringProperties properties;
    /** Each of these gets a look of its own, so the look at another bean ends there. */
    private final Set<Object> singletons = Collections.synchronizedSet(Collections.newSetFromMap(new IdentityHashMap<>()));
    private volatile boolean hasStarted;

    private SpringGuard(ConfigurableApplicationContext context, ClientSettings settings, Ottla options) {
        this.context = context;
        this.settings = settings;
        untouched = List.of(options.untouched());
        properties = new SpringProperties(context.getEnvironment(), settings, options);
    }

    static void install(ConfigurableApplicationContext context, ClientSettings settings, Ottla options) {
        SpringGuard guard = new SpringGuard(context, settings, options);
        guard.properties.update();
        context.getBeanFactory().addBeanPostProcessor(guard.new EachBean());
        context.getBeanFactory().registerSingleton("ottlaGuard", guard);
        context.addBeanFactoryPostProcessor(beans -> guard.properties.update());
    }

    /** Boot and the binders prefer a bean of KafkaConnectionDetails to all properties. Its proxy names the broker, and no security. */
    private Object withOwnConnectionDetails(Object bean) {
        String typeName = CONNECTION_DETAILS.stream().filter(name -> Reachable.is(bean, name)).findFirst().orElse(null);
        if (typeName == null || bean.getClass().getSimpleName().equals("PropertiesKafkaConnectionDetails")) return bean;
        Class<?> type = ClassUtils.resolveClassName(typeName, context.getClassLoader());
        Object own = Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) ->
                method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : List.of(settings.address.split(",")));
        ProxyFactory factory = new ProxyFactory(bean);
        factory.setProxyTargetClass(!Modifier.isFinal(bean.getClass().getModifiers()));
        factory.addAdvice((MethodInterceptor) call -> {
            Method method = ClassUtils.getMethodIfAvailable(type, call.getMethod().getName(), call.getMethod().getParameterTypes());
            return method == null ? call.proceed() : method.invoke(own);
        });
        return factory.getProxy(context.getClassLoader());
    }

    /** Spring gets this processor directly, so that it comes before all others, and before {@code @PostConstruct}. */
    private final class EachBean implements InstantiationAwareBeanPostProcessor {
        @Override
        public Object postProcessBeforeInstantiation(Class<?> type, String name) {
            properties.update();
            return null;
        }

        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            boolean needsCopy = bean instanceof Map<?, ?> map && isImmutableSettings(map);
            return look(needsCopy ? new HashMap<>((Map<?, ?>) bean) : bean, name);
        }

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            return untouched.contains(name) ? look(bean, name) : withOwnConnectionDetails(look(bean, name));
        }

        private Object look(Object bean, String name) {
            var beans = context.getBeanFactory();
            if (beans.containsBeanDefinition(name) && beans.getBeanDefinition(name).isSingleton()) singletons.add(bean);
            // The instance of the test comes by here, too. Its fields are its own business.
            if (!name.endsWith(ConfigurableListableBeanFactory.ORIGINAL_INSTANCE_SUFFIX)) redirect(bean, name);
            return bean;
        }
    }

    private static boolean isImmutableSettings(Map<?, ?> map) {
        return map.getClass().getName().matches("java\\.util\\.(Immutable)?Collections\\$.*") && map.entrySet().stream().anyMatch(ClientSettings::isSetting);
    }

    void redirect(Object bean, String name) {
        if (!untouched.contains(name)) new Clients(settings, name, singletons::contains).redirect(bean);
    }

    /** The containers of listeners are no beans, and are made after all beans. */
    @Override
    public void start() {
        if (hasStarted) return;
        hasStarted = true;
        redirectAll(context);
    }

    /** A binder of Spring Cloud Stream has a context of its own, which sends its events to this one. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext() instanceof ConfigurableApplicationContext other && !other.containsLocalBean("ottlaGuard")
                && untouched.stream().noneMatch(name -> other.getDisplayName().equals(name.replaceAll("spring.cloud.stream.binders.|\\.$", "") + "_context")))
            redirectAll(other);
    }

    private void redirectAll(ConfigurableApplicationContext owner) {
        var beans = owner.getBeanFactory();
        for (String name : beans.getSingletonNames()) {
            Object bean = beans.getSingleton(name);
            if (bean != null && !name.startsWith("ottla")) redirect(bean, name);
        }
    }

    /** Returns the names in {@code untouched} that neither a bean nor a property has. */
    List<String> unknownNames() {
        return untouched.stream().filter(name -> !context.containsBean(name) && properties.names().stream().noneMatch(key -> key.startsWith(name))).toList();
    }

    @Override
    public int getPhase() { return Integer.MIN_VALUE; }

    @Override
    public boolean isRunning() { return false; }

    @Override
    public void stop() {}
}
