using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The applications of the mesh scenario. Their containers meet the restricted Pod Security standard.</summary>
internal static class MeshManifests
{
    public const string Upstreams = "consul.hashicorp.com/connect-service-upstreams: 'api:9001, db:9002'";
    public const string Transparent = "consul.hashicorp.com/transparent-proxy: 'true'";

    public const string Setup = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: Namespace, metadata: {name: other, labels: {pod-security.kubernetes.io/enforce: restricted}}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: other}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: report, namespace: other}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: api}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: db}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: ingress}}
          - {apiVersion: v1, kind: Service, metadata: {name: api}, spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}}
          - {apiVersion: consul.hashicorp.com/v1alpha1, kind: ServiceDefaults, metadata: {name: api}, spec: {protocol: http}}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceResolver
            metadata: {name: api}
            spec: {subsets: {v1: {filter: Service.Meta.version == v1}, v2: {filter: Service.Meta.version == v2}}}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceSplitter
            metadata: {name: api}
            spec: {splits: [{weight: 90, serviceSubset: v1}, {weight: 10, serviceSubset: v2}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: api}
            spec:
              destination: {name: api}
              sources:
                - {name: web, permissions: [{action: allow, http: {pathPrefix: /admin}}, {action: allow, http: {pathPrefix: /}}]}
                - {name: report--other, action: allow}
                - {name: ingress, action: allow}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: db}
            spec: {destination: {name: db}, sources: [{name: web, action: allow}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: IngressGateway
            metadata: {name: ingress}
            spec: {listeners: [{port: 8080, protocol: http, services: [{name: api, hosts: [api.example]}]}]}
        """;

    public static string Gateway =>
        Pod("ingress", "consul.hashicorp.com/gateway-kind: ingress-gateway", "{name: consul-dataplane, image: auto}");

    public static string Database => Pod("db", "", Container("db", "nc -ll -p 5432 -e cat", "ports: [{containerPort: 5432}]"));

    /// <summary>Calls <c>api</c> by its upstream port and by its Kubernetes Service, and holds a connection to <c>db</c>.</summary>
    public static string Web => Pod(
        "web",
        $"{Upstreams}, {Transparent}",
        Container("requests", "for _ in `seq 9000`; do curl -fsS -m 10 127.0.0.1:9001 http://api 2>&1; sleep 0.1; done"),
        Container("admin", "for _ in `seq 9000`; do curl -fsS 127.0.0.1:9001/admin 2>&1; sleep 0.1; done"),
        Container("held", "(echo open; sleep 1800) | (nc 127.0.0.1 9002; echo closed)"));

    /// <summary>Calls <c>api</c> by its Kubernetes Service, and logs each response.</summary>
    public static string Caller => Pod(
        "caller", Transparent, Container("requests", "for _ in `seq 9000`; do curl -fsS -m 10 http://api 2>&1; sleep 0.1; done"));

    /// <summary>For <c>kubectl exec</c> in the container <c>main</c>.</summary>
    public static string Idle(string account) => Pod(account, "", Container("main", "trap exit TERM; sleep 1800 & wait"));

    /// <summary>Responds with its version.</summary>
    public static string Api(string version, int replicas, string annotations = "")
    {
        string container = Container(
            "api",
            $"cd /tmp; echo {version} | tee index.html admin; exec httpd -f -p 8080",
            "ports: [{containerPort: 8080}], readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1, timeoutSeconds: 5}");
        return $$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: api-{{version}} }
            spec:
              replicas: {{replicas}}
              selector: {matchLabels: {app: api, version: {{version}} } }
              template:
                metadata:
                  labels: {app: api, version: {{version}} }
                  annotations: {{Injected($"consul.hashicorp.com/service-meta-version: {version}, {annotations}")}}
                spec: {serviceAccountName: api, terminationGracePeriodSeconds: 5, containers: [{{container}}]}
            """;
    }

    /// <summary>Runs once in the namespace <c>other</c>.</summary>
    public static string Job(string account, string annotations, string script) => $$"""
        apiVersion: batch/v1
        kind: Job
        metadata: {name: {{account}}, namespace: other}
        spec:
          backoffLimit: 0
          template:
            metadata: {annotations: {{Injected(annotations)}} }
            spec: {serviceAccountName: {{account}}, restartPolicy: Never, containers: [{{Container("main", script)}}]}
        """;

    private static string Pod(string account, string annotations, params string[] containers) => $$"""
        apiVersion: v1
        kind: Pod
        metadata: {name: {{account}}, annotations: {{Injected(annotations)}} }
        spec: {serviceAccountName: {{account}}, restartPolicy: Never, containers: [{{string.Join(", ", containers)}}]}
        """;

    private static string Injected(string annotations) => $"{{consul.hashicorp.com/connect-inject: 'true', {annotations}}}";

    private static string Container(string name, string script, string fields = "") =>
        $"{{name: {name}, image: {Containers.ImageUnderTest()}, imagePullPolicy: Never, command: [sh, -c, \"{script}\"], "
        + "securityContext: {runAsUser: 1000, runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, "
        + $"seccompProfile: {{type: RuntimeDefault}} }}, {fields}}}";
}
