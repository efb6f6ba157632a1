// Prints random ACLs as they come and go, and questions with Kafka's answers; main.cc says how.
import java.net.InetAddress;
import java.util.*;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.authorizer.*;
import org.apache.kafka.server.authorizer.*;

public class Decisions {
    record Client(KafkaPrincipal principal, InetAddress clientAddress, String listenerName, SecurityProtocol securityProtocol,
                  int requestType, int requestVersion, String clientId, int correlationId) implements AuthorizableRequestContext {}

    static final String[] PRINCIPALS = {"User:a", "User:a", "User:a", "User:a", "User:A", "User:CN=b,O=c:d", "Group:a", "Group:*"};
    static final String[] ADDRESSES = {"10.0.0.0", "10.0.0.1", "10.0.0.127", "10.0.0.128", "10.0.0.255", "10.0.1.1", "200.1.2.3",
        "0:0:0:0:0:0:0:1", "a00:1:0:0:0:0:0:0", "2001:db8:0:0:0:0:0:1", "2001:db8:8000:0:0:0:0:1"};
    static final StringBuilder out = new StringBuilder();
    static Random random;
    // Few of each in one world, so that ACLs and questions meet.
    static Integer[] kinds, operations;

    @SafeVarargs
    static <T> T pick(T... all) { return all[random.nextInt(all.length)]; }
    static ResourceType kind() { return ResourceType.fromCode(pick(kinds).byteValue()); }
    static AclOperation operation() { return AclOperation.fromCode(pick(operations).byteValue()); }

    // None but "*" begins with a star: see docs/security/authorization.md.
    static String name() {
        if (random.nextInt(8) == 0) return pick("*", "*", "hard", "hardcode", "!", "a*");
        return pick("a", "b") + pick("", "a", "b") + pick("", "", "a", "\u00e9");
    }

    static String hosts() {
        String address = pick(ADDRESSES);
        return pick("*", "*", address, address + "/" + random.nextInt(address.contains(":") ? 129 : 33),
            pick("0.0.0.0/0", "::/0", "2001:DB8::/33", "010.0.0.0/25", "localhost", "10.0.0.0/33", "::ffff:10.0.0.0/104"));
    }

    static void print(Object... cells) {
        out.append(Arrays.stream(cells).map(cell -> cell == null ? "-" : cell.toString()).collect(Collectors.joining(" "))).append('\n');
    }

    static void change(StandardAuthorizer authorizer, Map<Integer, StandardAcl> acls, int id) {
        if (acls.remove(id) != null) {
            authorizer.removeAcl(new Uuid(1, id));
            print("remove", id);
            return;
        }
        var acl = new StandardAcl(kind(), name(), pick(PatternType.LITERAL, PatternType.PREFIXED),
            pick("User:*", pick(PRINCIPALS), pick(PRINCIPALS)), hosts(), pick(AclOperation.ALL, operation(), operation()),
            pick(AclPermissionType.ALLOW, AclPermissionType.ALLOW, AclPermissionType.DENY));
        if (acls.containsValue(acl)) return;
        acls.put(id, acl);
        authorizer.addAcl(new Uuid(1, id), acl);
        print("add", id, acl.resourceType().code(), acl.resourceName(), acl.patternType().code(), acl.principal(), acl.host(),
            acl.operation().code(), acl.permissionType().code());
    }

    static void ask(StandardAuthorizer authorizer, boolean isAnyName) throws Exception {
        String principal = pick(PRINCIPALS), host = pick(ADDRESSES), name = name();
        String[] parts = principal.split(":", 2);
        var client = new Client(new KafkaPrincipal(parts[0], parts[1]), InetAddress.getByName(host), "", null, 0, 0, "", 0);
        var kind = kind();
        var operation = operation();
        var action = new Action(operation, new ResourcePattern(kind, name, PatternType.LITERAL), 1, false, false);
        var result = isAnyName ? authorizer.authorizeByResourceType(client, operation, kind)
            : authorizer.authorize(client, List.of(action)).get(0);
        print(isAnyName ? "any" : "ask", result == AuthorizationResult.ALLOWED ? 1 : 0, kind.code(), name, 0, principal, host,
            operation.code(), 0);
    }

    static void find(StandardAuthorizer authorizer) {
        var of = new ResourcePatternFilter(pick(ResourceType.ANY, kind()), pick(null, name()), PatternType.fromCode((byte) random.nextInt(1, 5)));
        var who = new AccessControlEntryFilter(pick(null, pick(PRINCIPALS)), pick(null, null, hosts()),
            pick(AclOperation.ANY, operation()), AclPermissionType.fromCode((byte) random.nextInt(1, 4)));
        int found = 0;
        for (var acl : authorizer.acls(new AclBindingFilter(of, who))) found++;
        print("find", found, of.resourceType().code(), of.name(), of.patternType().code(), who.principal(), who.host(),
            who.operation().code(), who.permissionType().code());
    }

    public static void main(String[] arguments) throws Exception {
        random = new Random(Long.parseLong(arguments[0]));
        for (int world = 0; world < 500; world++) {
            kinds = new Integer[] {2, 2, 2, random.nextInt(2, 8)};
            operations = new Integer[] {pick(8, 10), random.nextInt(3, 16), random.nextInt(3, 16)};
            int isOpen = random.nextInt(2), ids = pick(4, 16, 50, 200);
            String superUsers = pick(";", "User:*", "User:A;;User:CN=b,O=c:d;");
            var authorizer = new StandardAuthorizer();
            authorizer.configure(Map.of("super.users", superUsers, "allow.everyone.if.no.acl.found", isOpen == 1));
            authorizer.withPluginMetrics(new PluginMetricsImpl(new Metrics(), Map.of()));
            authorizer.completeInitialLoad();
            print("world", isOpen, superUsers);
            Map<Integer, StandardAcl> acls = new HashMap<>();
            for (int step = 0; step < 100; step++) {
                change(authorizer, acls, random.nextInt(ids));
                for (int i = 0; i < 5; i++) ask(authorizer, i == 0);
                find(authorizer);
            }
        }
        System.out.write(Utils.utf8(out.toString()));
        System.out.flush();
    }
}
