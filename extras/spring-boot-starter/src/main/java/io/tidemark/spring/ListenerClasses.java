package io.tidemark.spring;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;
import org.springframework.core.type.classreading.CachingMetadataReaderFactory;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.filter.AbstractTypeHierarchyTraversingFilter;
import org.springframework.util.ClassUtils;

/** Finds the classes that have or inherit a {@link TidemarkListener} method. It loads no other class. */
final class ListenerClasses extends AbstractTypeHierarchyTraversingFilter {
    private ListenerClasses() {
        super(/* considerInherited= */ true, /* considerInterfaces= */ true);
    }

    /** Includes subpackages, except those of the unnamed package, which would be the whole class path. */
    static List<Class<?>> in(Set<String> packages, @Nullable ClassLoader loader) {
        var resolver = new PathMatchingResourcePatternResolver(loader);
        var readers = new CachingMetadataReaderFactory(loader);
        Set<Resource> seen = new HashSet<>();
        List<Class<?>> classes = new ArrayList<>();
        for (String name : packages) {
            String path = name.isEmpty() ? "" : ClassUtils.convertClassNameToResourcePath(name) + "/**/";
            try {
                for (Resource file : resolver.getResources("classpath*:" + path + "*.class")) {
                    if (seen.add(file)) {
                        addIfListener(file, readers, classes);
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException("cannot search for @TidemarkListener methods: package=" + name, e);
            }
        }
        return classes;
    }

    private static void addIfListener(Resource file, CachingMetadataReaderFactory readers, List<Class<?>> classes) {
        try {
            MetadataReader type = readers.getMetadataReader(file);
            if (new ListenerClasses().match(type, readers)) {
                classes.add(ClassUtils.forName(
                        type.getClassMetadata().getClassName(),
                        readers.getResourceLoader().getClassLoader()));
            }
        } catch (IOException | ClassNotFoundException | LinkageError unusable) {
            // A class that cannot be loaded, such as one for an absent library, is not that of a bean.
        }
    }

    @Override
    protected boolean matchSelf(MetadataReader type) {
        return type.getAnnotationMetadata().hasAnnotatedMethods(TidemarkListener.class.getName());
    }
}
