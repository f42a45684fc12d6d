using System.Globalization;
using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The Gateway API, with one ordinary backend and one in a mesh with ACLs and TLS.</summary>
public sealed partial class KubernetesTests
{
    private const string MeshGuide = "docs/guides/mesh-kubernetes.md";
    private const string GatewayGuide = "docs/guides/api-gateway.md";
    private const string GatewayAddress = "$(kubectl get gateway edge -o jsonpath={.status.addresses[0].value})";
    private const string GatewayApiOptions = "--set gatewayApi.enabled=true,gatewayApi.serviceType=ClusterIP,operator.replicas=1";

    [Fact]
    [FullTier(Part.Mesh)]
    public async Task An_API_gateway_works_as_its_guide_says_and_loses_no_request()
    {
        _cluster = await kubernetes.EmptyAsync();
        await InstallAsync(servers: 1, "mesh: {enabled: true}\n  acl: {enabled: true}\n  tls: {mode: auto}", GatewayApiOptions);
        await InstallGatewayApiCrdsAsync();
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await TimeAsync("the guide", FollowGatewayGuideAsync);
        await SetGatewayIntentionAsync("deny", status: 403);
        await SetGatewayIntentionAsync("allow", status: 200);

        await StartGatewayRequestsAsync();
        const string Pods = "kubectl get pods -l k8sconsul.io/api-gateway -o name";
        string pods = await _cluster.RunAsync(Pods);
        await WithoutGatewayFailureAsync("new route and listener", ChangeGatewayRoutesAsync);
        await WithoutGatewayFailureAsync("TCP listener and route", AssertTcpRouteCarriesCallAsync);
        await WithoutGatewayFailureAsync("renewed certificate", RenewGatewayCertificateAsync);
        await WithoutGatewayFailureAsync("rollout of the ordinary backend", () => RollAsync("hello"));
        await WithoutGatewayFailureAsync("rollout of the mesh backend", () => RollAsync("api-v1"));
        Assert.Equal(pods, await _cluster.RunAsync(Pods));

        const string Operator = "-l app.kubernetes.io/component=operator";
        await _cluster.RunAsync($"kubectl scale deployment {Operator} --replicas=0");
        try
        {
            await _cluster.LacksAsync($"kubectl get pods {Operator} -o name");
            await WithoutGatewayFailureAsync("rollout of the gateway without the operator", () => RollAsync("edge-gateway"));
            await WithoutGatewayFailureAsync("no operator and no agent", () => SignalAgentsAsync("STOP"));
        }
        finally
        {
            // The next test needs the operator to delete the cluster.
            await SignalAgentsAsync("CONT");
            await _cluster.RunAsync($"kubectl scale deployment {Operator} --replicas=1");
        }

        await DeleteGatewayAsync();
    }

    private Task<string> InstallGatewayApiCrdsAsync() =>
        _cluster.RunAsync($"kubectl apply -f '{Checkout.File("tests/testbed/gateway-api-crds.yaml")}' && {CrdsAreServed}");

    private async Task DeleteGatewayAsync()
    {
        await _cluster.RunAsync("kubectl delete gateway edge");
        await _cluster.LacksAsync("kubectl get deployments,services,secrets -l k8sconsul.io/api-gateway -o name");
    }

    /// <summary>Types the mesh's example, and then the gateway's guide. Each command has its own shell, and gets the variable.</summary>
    private async Task FollowGatewayGuideAsync()
    {
        await _cluster.RunAsync($"ln -sfn '{Checkout.File("crds")}' crds");
        foreach (string file in Readme.BlocksOf(GatewayGuide, "yaml").Where(block => block.StartsWith("# ", StringComparison.Ordinal)))
        {
            await _cluster.RunAsync($"cat >{file.Split('\n')[0][2..]} <<'END'\n{file}END");
        }

        string[] blocks = [.. Readme.BlocksOf(MeshGuide, "console").Take(2), .. Readme.BlocksOf(GatewayGuide, "console")];
        string variable = "";
        foreach (ConsoleStep step in ConsoleStep.Parse(string.Concat(blocks)))
        {
            if (step.Command.StartsWith("GATEWAY=", StringComparison.Ordinal))
            {
                variable = step.Command + "; ";
            }
            else
            {
                Assert.Equal(step.Output, (await _cluster.RunAsync(variable + step.Command)).Trim());
            }
        }

        // The gateway's intention must not have replaced that of the example.
        Assert.Equal("v1\n", await _cluster.RunAsync("kubectl exec deployment/web -c web -- wget -qO- 127.0.0.1:9001"));
    }

    /// <summary>Waits until 20 new connections in a row get the status, so that all pods have the change.</summary>
    private async Task SetGatewayIntentionAsync(string action, int status)
    {
        string patch = $$"""[{"op": "replace", "path": "/spec/sources/1/action", "value": "{{action}}"}]""";
        await _cluster.RunAsync($"kubectl patch serviceintentions/api --type=json -p '{patch}'");
        string request = "curl -s -m 10 -o /dev/null -w '%{http_code}\\n' http://$address/api";
        await _cluster.PrintsAsync($"address={GatewayAddress}; for _ in $(seq 20); do {request}; done | sort -u", $"^{status}\n$");
    }

    /// <summary>Each round opens a plain and a TLS connection, and uses each for both backends.</summary>
    private async Task StartGatewayRequestsAsync()
    {
        const string Probed = """
            {"spec": {"replicas": 2, "template": {"spec": {"terminationGracePeriodSeconds": 5, "containers":
              [{"name": "busybox", "readinessProbe": {"tcpSocket": {"port": 8080}, "periodSeconds": 1}}]}}}}
            """;
        await _cluster.RunAsync($"kubectl patch deployment hello -p '{Probed}' && kubectl rollout status deployment/hello --timeout=180s");
        await _cluster.RunAsync("kubectl rollout status deployment/api-v1 --timeout=180s");
        await _cluster.RunAsync("kubectl rollout status deployment/edge-gateway --timeout=180s");
        string address = (await _cluster.RunAsync($"echo {GatewayAddress}")).Trim();
        string round = $"curl -fsSk -m 10 http://{address}/ http://{address}/api https://{address}/ https://{address}/api 2>&1";
        await _cluster.RunAsync(
            $"kubectl run requests --image={Containers.ImageUnderTest()} --image-pull-policy=Never --restart=Never --command -- "
            + $"sh -c 'for _ in `seq 9000`; do {round}; sleep 0.1; done'");
        await _cluster.PrintsAsync("kubectl logs requests", "^hello\n");
    }

    private async Task ChangeGatewayRoutesAsync()
    {
        const string Listener = """[{"op": "add", "path": "/spec/listeners/-", "value": {"name": "b", "port": 81, "protocol": "HTTP"}}]""";
        const string Rule = """
            [{"op": "add", "path": "/spec/rules/-", "value":
              {"matches": [{"path": {"value": "/old"}}], "filters": [{"type": "RequestRedirect", "requestRedirect": {"hostname": "b"}}]}}]
            """;
        await _cluster.RunAsync($"kubectl patch gateway edge --type=json -p '{Listener}'");
        await _cluster.RunAsync($"kubectl patch httproute hello --type=json -p '{Rule}'");
        await _cluster.PrintsAsync($"curl -s -m 10 -w '%{{redirect_url}}' http://{GatewayAddress}:81/old", "http://b:81/old$");
    }

    private async Task AssertTcpRouteCarriesCallAsync()
    {
        const string Listener = """[{"op": "add", "path": "/spec/listeners/-", "value": {"name": "tcp", "port": 82, "protocol": "TCP"}}]""";
        await _cluster.RunAsync($"kubectl patch gateway edge --type=json -p '{Listener}'");
        await _cluster.ApplyAsync("""
            apiVersion: gateway.networking.k8s.io/v1alpha2
            kind: TCPRoute
            metadata: {name: hello}
            spec: {parentRefs: [{name: edge, sectionName: tcp}], rules: [{backendRefs: [{name: hello, port: 8080}]}]}
            """);
        await _cluster.PrintsAsync($"curl -sf -m 10 http://{GatewayAddress}:82/", "^hello\n$");
    }

    private async Task RenewGatewayCertificateAsync()
    {
        await _cluster.RunAsync("""
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=renewed.example -keyout tls.key -out tls.crt &&
            kubectl create secret tls shop --cert=tls.crt --key=tls.key --dry-run=client -o yaml | kubectl replace -f -
            """);
        await _cluster.PrintsAsync($"grep ^subject= <(openssl s_client -connect {GatewayAddress}:443 </dev/null)", "renewed");
    }

    /// <summary>Ends when the old pods are gone.</summary>
    private async Task RollAsync(string deployment)
    {
        await _cluster.RunAsync(
            $"kubectl rollout restart deployment/{deployment} && kubectl rollout status deployment/{deployment} --timeout=180s");
        await _cluster.PrintsAsync($"kubectl get pods -o name | grep -c ^pod/{deployment}-", "^2\n$");
    }

    /// <summary>A stopped agent answers nobody. One that was killed would be started again at once.</summary>
    private async Task SignalAgentsAsync(string signal)
    {
        const string Agents = """
            .items[] | .spec.nodeName as $node | .status.containerStatuses[] | select(.name == "consul")
            | "\($node) \(.containerID | ltrimstr("containerd://"))"
            """;
        await _cluster.RunAsync($"""
            kubectl get pods -l app.kubernetes.io/component=client -o json | jq -r '{Agents}' | while read -r node container; do
              ctr -a "{KubernetesCluster.Folder}/$node/containerd.sock" -n k8s.io tasks kill --all -s {signal} "$container" || exit
            done
            """);
    }

    /// <summary>Also waits for 100 responses after the change.</summary>
    private async Task WithoutGatewayFailureAsync(string what, Func<Task> change)
    {
        await TimeAsync(what, change);
        await WaitForMoreLinesAsync("kubectl logs requests", lines: 100);

        string[] responses = (await _cluster.RunAsync("kubectl logs --timestamps requests")).TrimEnd().Split('\n');
        string[] failed = [.. responses.Where(response => !response.EndsWith("Z hello") && !response.EndsWith("Z v1"))];
        Assert.True(failed is [], $"{what}: {failed.Length} of {responses.Length} requests failed:\n{string.Join('\n', failed)}");
        Tell($"{responses.Length} requests so far, none failed");
    }

    /// <summary>A log without failures says nothing if its loop of requests has ended.</summary>
    private async Task WaitForMoreLinesAsync(string logCommand, int lines)
    {
        string count = logCommand + " | wc -l";
        int before = int.Parse(await _cluster.RunAsync(count), CultureInfo.InvariantCulture);
        await _cluster.PrintsAsync($"[ $({count}) -ge {before + lines} ] && echo enough", "enough");
    }
}
