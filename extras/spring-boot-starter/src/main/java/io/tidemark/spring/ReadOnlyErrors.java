package io.tidemark.spring;

import io.tidemark.jdbc.internal.Outages;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Matches the rejection of a write by a database that takes none. A write in a read-only transaction causes the same
 * error, so the application's databases are asked. If they cannot be asked, the error counts as an outage. Thread-safe.
 */
final class ReadOnlyErrors implements Predicate<Throwable> {
    private final BooleanSupplier isOutage;

    ReadOnlyErrors(ConfigurableListableBeanFactory beans) {
        boolean canAsk = ClassUtils.isPresent("javax.sql.DataSource", beans.getBeanClassLoader())
                && ClassUtils.isPresent("io.tidemark.jdbc.Inbox", beans.getBeanClassLoader());
        isOutage = canAsk ? Databases.question(beans) : () -> true;
    }

    @Override
    public boolean test(Throwable error) {
        return TemporaryErrors.isReadOnly(error) && isOutage.getAsBoolean();
    }

    /** Is loaded only if the application has JDBC. */
    private static final class Databases {
        private Databases() {}

        static BooleanSupplier question(ConfigurableListableBeanFactory beans) {
            return new Outages(() -> outermost(beans))::explainsReadOnlyError;
        }

        /** A data source that another one wraps may be a replica, to which that one sends only reads. */
        private static List<DataSource> outermost(ConfigurableListableBeanFactory beans) {
            List<String> names = List.of(beans.getBeanNamesForType(DataSource.class, false, false));
            return names.stream()
                    .filter(beans::containsSingleton)
                    .filter(name -> Stream.of(beans.getDependentBeans(name)).noneMatch(names::contains))
                    .map(name -> beans.getBean(name, DataSource.class))
                    .toList();
        }
    }
}
