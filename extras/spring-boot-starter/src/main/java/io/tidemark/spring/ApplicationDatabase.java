package io.tidemark.spring;

import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.transaction.PlatformTransactionManager;

/** The database of the outbox and the inbox. It comes from the transaction manager, so the two cannot differ. */
record ApplicationDatabase(PlatformTransactionManager manager, DataSource source) {
    static final String SPRING_JDBC = "org.springframework.jdbc.core.JdbcTemplate";
    static final String SPRING_LISTENER = "org.springframework.transaction.TransactionExecutionListener";
    static final String OWN_BEAN = "tidemarkTransactionManager";

    static ApplicationDatabase of(BeanFactory beans) {
        PlatformTransactionManager manager = beans.containsBean(OWN_BEAN)
                ? beans.getBean(OWN_BEAN, PlatformTransactionManager.class)
                : beans.getBeanProvider(PlatformTransactionManager.class).getIfUnique();
        DataSource source = manager == null ? null : sourceOf(manager);
        if (manager == null || source == null) {
            throw new InvalidPropertiesException("the outbox and the inbox need a JDBC or JPA transaction manager:"
                    + " the only one, a primary one, or one named " + OWN_BEAN);
        }
        return new ApplicationDatabase(manager, source);
    }

    /** The managers for JDBC, JPA and Hibernate have this getter, but no interface for it. */
    static @Nullable DataSource sourceOf(Object manager) {
        BeanWrapper bean = PropertyAccessorFactory.forBeanPropertyAccess(manager);
        return bean.isReadableProperty("dataSource") ? (DataSource) bean.getPropertyValue("dataSource") : null;
    }
}
