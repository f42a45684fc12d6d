using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Transparent proxies in a namespace with the Pod Security level <c>restricted</c>.</summary>
public sealed partial class KubernetesTests
{
    private const string RestrictedServices = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: Namespace, metadata: {name: safe, labels: {pod-security.kubernetes.io/enforce: restricted}}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: api, namespace: safe}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web, namespace: safe}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: stranger, namespace: safe}}
          - apiVersion: v1
            kind: Service
            metadata: {name: api, namespace: safe}
            spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: api-safe}
            spec: {destination: {name: api--safe}, sources: [{name: web--safe, action: allow}]}
        """;

    /// <summary>Pods of DaemonSets start together with the installer on a node that is new or has restarted.</summary>
    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_a_restricted_pod_is_held_to_its_intentions_on_every_node()
    {
        const string Calls = "while sleep 1; do curl -fs -m 5 http://api || echo failed $?; done";
        _cluster = await kubernetes.EmptyAsync();
        string original = await _cluster.RunAsync(NetworkConfigurationOf("node1"));
        await InstallAsync(
            servers: 1,
            "mesh: {enabled: true, transparentProxy: true}\n  acl: {enabled: true}\n  tls: {mode: auto}",
            "--set cni.enabled=true,cni.binDir=/var/lib/cni-plugins,cni.confDir=/run/net.d");
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await _cluster.PrintsAsync(NetworkConfigurationOf("node1"), "k8sconsul-cni");
        await _cluster.ApplyAsync(string.Join(
            "\n---\n",
            RestrictedServices,
            RestrictedPods("api", "cd /tmp; echo hello >index.html; exec httpd -f -p 8080"),
            RestrictedPods("web", Calls),
            RestrictedPods("stranger", Calls)));
        await AssertHeldToIntentionsAsync("node1");

        // Without a message about waiting, the runtime's call of the plugin has applied the rules.
        Assert.Equal(
            "The traffic of this pod is redirected to its proxy.\n",
            await _cluster.RunAsync($"kubectl -n safe logs {RestrictedPodOn("node1", "web")} -c consul-connect-inject-init"));

        string added = (await _cluster.ControlAsync("add-node")).Trim();
        try
        {
            await AssertHeldToIntentionsAsync(added);
            await _cluster.ControlAsync("stop-node " + added);
            await _cluster.ControlAsync("start-node " + added);
            await _cluster.PrintsAsync(
                $"kubectl -n safe get pods --field-selector spec.nodeName={added} --no-headers", "^(\\S+ +2/2 +Running +[1-9].*\n){3}$");
            await AssertHeldToIntentionsAsync(added);
        }
        finally
        {
            await _cluster.ControlAsync("stop-node " + added);
            await _cluster.RunAsync($"kubectl delete node {added} && rm -rf '{Path.Combine(KubernetesCluster.Folder, added)}'");
            await _cluster.RunAsync($"kubectl delete pods -A --field-selector spec.nodeName={added} --force");
        }

        await _cluster.RunAsync("kubectl delete namespace/safe consulcluster/consul --timeout=120s && helm uninstall k8s-consul --wait");
        await _cluster.LacksAsync("kubectl get pods -l app.kubernetes.io/component=cni -o name");
        Assert.Equal(original, await _cluster.RunAsync(NetworkConfigurationOf("node1")));
    }

    /// <summary>The wrong folder has the usual plugins, as <c>/opt/cni/bin</c> often has where the runtime uses another.</summary>
    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_a_wrong_folder_of_CNI_plugins_stops_no_pod()
    {
        const string Log = "kubectl logs -l app.kubernetes.io/component=cni -c cni --tail=-1";
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync($"""
            for lib in '{KubernetesCluster.Folder}'/node[123]/lib; do
              rm -rf "$lib"/cni-plugins/k8sconsul-cni* && mkdir -p "$lib/unused" && touch "$lib"/unused/bridge "$lib"/unused/portmap || exit
            done
            """);
        await _cluster.RunAsync(
            $"helm install k8s-consul {ChartFolder} --wait --set cni.enabled=true,cni.binDir=/var/lib/unused,cni.confDir=/run/net.d");
        await _cluster.PrintsAsync(Log, "(?s)(is chained.*){3}");

        await DeployWebAsync();

        await _cluster.RunAsync("kubectl rollout status deployment/web --timeout=120s");
        Assert.Contains("its plugins in another folder", await _cluster.RunAsync(Log), StringComparison.Ordinal);
    }

    private static string NetworkConfigurationOf(string node) =>
        $"cat /proc/$(pgrep -P $(cat '{KubernetesCluster.Folder}/{node}.pid'))/root/run/net.d/pods.conflist";

    private static string RestrictedPodOn(string node, string app) =>
        $"$(kubectl -n safe get pods -l app={app} --field-selector spec.nodeName={node} -o name)";

    private static string RestrictedPods(string app, string script) => $$"""
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: {{app}}, namespace: safe}
        spec:
          selector: {matchLabels: {app: {{app}} } }
          template:
            metadata:
              labels: {app: {{app}} }
              annotations: {consul.hashicorp.com/connect-inject: "true"}
            spec:
              serviceAccountName: {{app}}
              terminationGracePeriodSeconds: 1
              securityContext: {runAsUser: 1000, runAsNonRoot: true, seccompProfile: {type: RuntimeDefault} }
              containers:
                - name: main
                  image: {{Containers.ImageUnderTest()}}
                  imagePullPolicy: Never
                  command: [sh, -c, "{{script}}"]
                  ports: [{containerPort: 8080}]
                  securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]} }
        """;

    /// <summary>Only a redirected call can succeed, because <c>api</c> takes no plain text.</summary>
    private async Task AssertHeldToIntentionsAsync(string node)
    {
        await _cluster.PrintsAsync($"kubectl -n safe logs {RestrictedPodOn(node, "web")} -c main --tail=1", "^hello\n$");

        // The first calls may fail for other reasons, such as a name that does not resolve yet.
        await _cluster.PrintsAsync(
            $"kubectl -n safe logs {RestrictedPodOn(node, "stranger")} -c main", $"^(failed [0-9]+\n)*failed ({RefusalCodes})\n$");

        string api = RestrictedPodOn(node, "api");
        await _cluster.PrintsAsync($"kubectl -n safe exec {api} -c main -- curl -fs 127.0.0.1:8080", "^hello\n$");
        string address = await _cluster.RunAsync($"kubectl -n safe get {api} -o jsonpath={{.status.podIP}}");
        Assert.Equal("refused\n", await _cluster.RunAsync($"curl -fs -m 10 {address}:8080 {OrRefused}"));
    }
}
