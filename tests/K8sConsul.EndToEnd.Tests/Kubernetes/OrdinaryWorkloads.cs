using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Workloads that know nothing of the mesh, in a namespace that gives each pod a transparent proxy.</summary>
internal static class OrdinaryWorkloads
{
    public const string Namespace = "shop";

    /// <summary>Serves for 25 seconds after SIGTERM. A new pod takes at least 10 seconds to become ready.</summary>
    private const string SlowServer =
        "cd /tmp; echo api >index.html; echo orders_total 7 >metrics; trap 'sleep 25; exit' TERM; httpd -p 9100; sleep 10; httpd -p 8080; "
        + "sleep 1800 & wait";

    /// <summary>The namespace and its first pod are created together.</summary>
    public static string Api => $$"""
        apiVersion: v1
        kind: Namespace
        metadata:
          name: {{Namespace}}
          labels: {k8sconsul.io/connect-inject: 'true', consul.hashicorp.com/transparent-proxy: 'true'}
        ---
        {apiVersion: v1, kind: ServiceAccount, metadata: {name: api, namespace: {{Namespace}} } }
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: api, namespace: {{Namespace}} }
        spec:
          selector: {matchLabels: {app: api} }
          template:
            metadata:
              labels: {app: api}
              annotations:
                prometheus.io/scrape: 'true'
                prometheus.io/port: '9100'
                consul.hashicorp.com/sidecar-proxy-cpu-request: 250m
                consul.hashicorp.com/sidecar-proxy-cpu-limit: 250m
                consul.hashicorp.com/sidecar-proxy-memory-request: 128Mi
                consul.hashicorp.com/sidecar-proxy-memory-limit: 128Mi
            spec:
              serviceAccountName: api
              terminationGracePeriodSeconds: 40
              containers:
                - name: main
                  image: {{Containers.ImageUnderTest()}}
                  imagePullPolicy: Never
                  command: [sh, -c, "{{SlowServer}}"]
                  ports: [{containerPort: 8080}]
                  readinessProbe: {httpGet: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
                  resources: {limits: {cpu: 100m, memory: 32Mi} }
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: api, namespace: {{Namespace}} }
        spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
        ---
        apiVersion: consul.hashicorp.com/v1alpha1
        kind: ServiceIntentions
        metadata: {name: api, namespace: {{Namespace}} }
        spec: {destination: {name: api--shop}, sources: [{name: caller--shop, action: allow}]}
        """;

    /// <summary>Prints one line for each of its requests.</summary>
    public static string Caller => $$"""
        {apiVersion: v1, kind: ServiceAccount, metadata: {name: caller, namespace: {{Namespace}} } }
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: caller, namespace: {{Namespace}} }
        spec:
          serviceAccountName: caller
          terminationGracePeriodSeconds: 1
          containers:
            - name: main
              image: {{Containers.ImageUnderTest()}}
              imagePullPolicy: Never
              command: [sh, -c, "for _ in `seq 7000`; do curl -fsS -m 10 http://api 2>&1; sleep 0.25; done"]
        """;
}
