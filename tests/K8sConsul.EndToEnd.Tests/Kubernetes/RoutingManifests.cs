using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Ordinary workloads and their Services in one namespace. Each port responds with its workload's name and its number.</summary>
/// <param name="isInMesh">Whether the pods have the annotations for a transparent proxy. Nothing else differs.</param>
internal sealed class RoutingManifests(string inNamespace, bool isInMesh)
{
    public const string Intentions = """
        apiVersion: consul.hashicorp.com/v1alpha1
        kind: ServiceIntentions
        metadata: {name: all}
        spec: {destination: {name: "*"}, sources: [{name: caller, action: allow}, {name: two, action: allow}]}
        """;

    private const string ApartFromDb = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
        + "[{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}]}}";

    private const string BesideDb = "affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
        + "[{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}]}}";

    private static readonly string[] Accounts = ["caller", "blue", "green", "two", "store", "db"];

    public string Workloads => string.Join("\n---\n", (string[])
    [
        .. Accounts.Select(name => Resource("v1", "ServiceAccount", name, string.Empty)),

        // One Service over two accounts, whose port "http" has different numbers.
        Service("shop", "app: shop", "{port: 80, targetPort: http}"),
        Deployment("blue", account: "blue", "app: shop", Server("blue", [8080], "{name: http, containerPort: 8080}")),
        Deployment("green", account: "green", "app: shop", Server("green", [8081], "{name: http, containerPort: 8081}")),

        // Several ports and several Services for one pod.
        Service("two", "app: two", "{name: web, port: 80, targetPort: 8080}, {name: metrics, port: 9100}"),
        Service("two-internal", "app: two", "{port: 8000, targetPort: 8080}"),
        Deployment("two", account: "two", "app: two", Server("two", [9100, 8080], "{containerPort: 9100}, {containerPort: 8080}")),

        // A shared account. The cache declares no port.
        Service("store-web", "app: store-web", "{port: 80, targetPort: 8080}"),
        Service("store-cache", "app: store-cache", "{port: 80, targetPort: 6379}"),
        Deployment("store-web", account: "store", "app: store-web", Server("store-web", [8080], "{containerPort: 8080}")),
        Deployment("store-cache", account: "store", "app: store-cache", Server("store-cache", [6379], string.Empty)),

        // The two members are in different zones, and the caller is on the node of one.
        Service("db", "app: db", "{name: sql, port: 5432}, {name: peers, port: 7000}", "clusterIP: None"),
        Resource("apps/v1", "StatefulSet", "db", $$"""
            spec: {serviceName: db, replicas: 2, podManagementPolicy: Parallel, selector: {matchLabels: {app: db} },
              template: {{Template("db", "app: db", Server("$POD", [5432, 7000], "{containerPort: 5432}"), ApartFromDb)}} }
            """),
        Deployment("caller", account: "caller", "app: caller", Container("exec sleep 900"), BesideDb),
    ]);

    /// <summary>Leads to either member of <c>db</c>.</summary>
    public string AnyDb => Service("db-any", "app: db", "{port: 80, targetPort: 5432}");

    /// <summary>Shares the account of a server, as a migration does. It makes one call, and then keeps running.</summary>
    public string Job => Resource("batch/v1", "Job", "migration", $$"""
        spec: {template: {{Template("two", "job: migration", Container("curl -fsS -m 20 two; exec sleep 900"), "restartPolicy: Never")}} }
        """);

    /// <summary>The last port opens last, so the readiness probe waits for all of them.</summary>
    private static string Server(string name, int[] ports, string declared)
    {
        IEnumerable<string> servers =
            ports.Select(port => $"mkdir -p /tmp/{port}; echo {name}:{port} >/tmp/{port}/index.html; httpd -p {port} -h /tmp/{port}; ");
        return Container(
            string.Concat(servers) + "exec sleep 900",
            $"ports: [{declared}], readinessProbe: {{httpGet: {{port: {ports[^1]} }}, periodSeconds: 2, timeoutSeconds: 5}}");
    }

    private static string Container(string script, string fields = "") =>
        $"{{name: main, image: {Containers.ImageUnderTest()}, imagePullPolicy: Never, command: [sh, -c, '{script}'], "
        + $"env: [{{name: POD, valueFrom: {{fieldRef: {{fieldPath: metadata.name}} }} }}], "
        + $"securityContext: {{runAsUser: 1000}}, {fields}}}";

    private string Service(string name, string selector, string ports, string fields = "") =>
        Resource("v1", "Service", name, $"spec: {{selector: {{{selector}}}, ports: [{ports}], {fields}}}");

    private string Deployment(string name, string account, string label, string container, string fields = "")
    {
        string labels = $"{label}, workload: {name}";
        string template = Template(account, labels, container, fields);
        return Resource("apps/v1", "Deployment", name, $"spec: {{selector: {{matchLabels: {{{labels}}} }}, template: {template} }}");
    }

    private string Template(string account, string labels, string container, string fields = "")
    {
        string annotations = isInMesh ? $"consul.hashicorp.com/connect-inject: 'true', {MeshManifests.Transparent}" : string.Empty;
        return $"{{metadata: {{labels: {{{labels}, scenario: routing}}, annotations: {{{annotations}}} }}, "
            + $"spec: {{serviceAccountName: {account}, terminationGracePeriodSeconds: 1, containers: [{container}], {fields}}} }}";
    }

    private string Resource(string apiVersion, string kind, string name, string body) =>
        $"apiVersion: {apiVersion}\nkind: {kind}\nmetadata: {{name: {name}, namespace: {inNamespace}}}\n{body}";
}
