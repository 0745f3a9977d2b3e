package io.tidemark.jdbc;

import io.tidemark.client.Consumer;
import io.tidemark.client.Producer;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.Arrays;
import java.util.Set;

/** Reports the end of each call that the relay makes to a client or a data source. */
interface Steps {
    Set<Class<?>> WATCHED = Set.of(Producer.class, Consumer.class, Connection.class, PreparedStatement.class);

    /** Receives a method's name, or "read" or "delete" for those statements. */
    void after(String step) throws Exception;

    default <T> T watch(Class<T> type, T target) {
        return type.cast(watch(type, target, ""));
    }

    private Object watch(Class<?> type, Object target, String sql) {
        return Proxy.newProxyInstance(
                Steps.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Object result;
                    try {
                        result = method.invoke(target, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                    String statement =
                            sql.contains("DELETE FROM") ? "delete" : sql.contains("held AS") ? "read" : "survey";
                    after(method.getName().equals("execute") ? statement : method.getName());
                    Class<?> returned = method.getReturnType();
                    return WATCHED.contains(returned) ? watch(returned, result, Arrays.toString(arguments)) : result;
                });
    }
}
