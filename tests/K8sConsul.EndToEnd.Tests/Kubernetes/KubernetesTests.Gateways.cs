using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The guide to terminating, ingress and mesh gateways.</summary>
public sealed partial class KubernetesTests
{
    private const string MeshGatewaysGuide = "docs/guides/kubernetes-gateways.md";

    /// <summary>All pods can reach each other here, so only the gateways' counters prove which way the calls took.</summary>
    [Fact]
    [FullTier(Part.Mesh)]
    public async Task The_gateways_of_the_guide_carry_calls_out_of_the_mesh_into_it_and_to_a_peer()
    {
        const string Injected = "consul.hashicorp.com/connect-inject: 'true'";
        const string Upstreams = "consul.hashicorp.com/connect-service-upstreams: 'billing:9001, api.svc.west.peer:9002'";
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync($"helm install k8s-consul '{Checkout.File("charts/k8s-consul")}' --set operator.replicas=1 --wait");
        await _cluster.RunAsync(CrdsAreServed);
        await SaveMeshGatewaysGuideAsync();
        try
        {
            foreach (string command in Readme.BlocksOf(MeshGatewaysGuide, "sh").SelectMany(block => block.TrimEnd().Split('\n')))
            {
                await _cluster.RunAsync(command);
            }

            await _cluster.ApplyAsync(string.Join(
                "\n---\n",
                GuidePod("east", "billing", "SERVICE_NAME: billing"),
                GuidePod("west", "api", Injected),
                GuidePod("east", "web", $"{Injected}, {Upstreams}")));
            foreach (ConsoleStep step in ConsoleStep.Parse(string.Concat(Readme.BlocksOf(MeshGatewaysGuide, "console"))))
            {
                Assert.Equal(step.Output, (await _cluster.RunAsync(step.Command)).Trim());
            }

            foreach ((string inNamespace, string gateway) in
                new[] { ("east", "egress"), ("east", "door"), ("east", "mesh-gateway"), ("west", "mesh-gateway") })
            {
                string address = await PodIpAsync($"-n {inNamespace} -l k8sconsul.io/gateway={gateway}");
                await _cluster.PrintsAsync($"curl -fsS {address}:20200/metrics", @"(?m)^consul_proxy_tcp_sent_bytes_total\{.*\} [1-9]");
            }
        }
        finally
        {
            await _cluster.RunAsync("kubectl delete namespace east west --ignore-not-found --timeout=180s");
        }
    }

    /// <summary>To save CPU, each cluster has one server and one agent, and all pods run on that agent's node.</summary>
    private async Task SaveMeshGatewaysGuideAsync()
    {
        foreach (string file in Readme.BlocksOf(MeshGatewaysGuide, "yaml"))
        {
            await _cluster.RunAsync($"cat >{file.Split('\n')[0][2..]} <<'END'\n{file}END\n");
        }

        await _cluster.RunAsync("""
            echo '  servers: {replicas: 1, storage: {size: 1Gi}}' >>east.yaml
            echo '  agents: {nodeSelector: {kubernetes.io/hostname: node1}}' >>east.yaml
            kubectl cordon -l 'kubernetes.io/hostname!=node1'
            """);
    }

    /// <summary>A service account, and a pod that responds with its name.</summary>
    private static string GuidePod(string inNamespace, string name, string annotations) => $$"""
        {apiVersion: v1, kind: ServiceAccount, metadata: {name: {{name}}, namespace: {{inNamespace}} } }
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: {{name}}, namespace: {{inNamespace}}, annotations: { {{annotations}} } }
        spec:
          serviceAccountName: {{name}}
          terminationGracePeriodSeconds: 1
          containers:
            - name: {{name}}
              image: {{Containers.ImageUnderTest()}}
              imagePullPolicy: Never
              command: [sh, -c, "cd /tmp; echo {{name}} >index.html; exec httpd -f -p 8080"]
              ports: [{containerPort: 8080}]
        """;
}
