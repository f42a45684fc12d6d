namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Clusters with dual stack, in which IPv4 is the primary family, and with IPv6 only.</summary>
public sealed partial class KubernetesTests
{
    private const string MeshBackend = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: api}}
          - {apiVersion: v1, kind: Service, metadata: {name: api}, spec: {selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}}
          - {apiVersion: consul.hashicorp.com/v1alpha1, kind: ServiceDefaults, metadata: {name: api}, spec: {protocol: http}}
        """;

    /// <summary>The Service has only an IPv6 address, which in a dual-stack cluster is not the family of the pods' registrations.</summary>
    private const string IPv6Services = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: web}}
          - apiVersion: v1
            kind: Service
            metadata: {name: api6}
            spec: {ipFamilies: [IPv6], selector: {app: api}, ports: [{port: 80, targetPort: 8080}]}
          - apiVersion: consul.hashicorp.com/v1alpha1
            kind: ServiceIntentions
            metadata: {name: api}
            spec: {destination: {name: api}, sources: [{name: web, action: allow}, {name: edge-gateway, action: allow}]}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: {name: edge}
            spec: {gatewayClassName: k8sconsul, listeners: [{name: http, port: 80, protocol: HTTP}]}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: {name: api}
            spec: {parentRefs: [{name: edge}], rules: [{backendRefs: [{name: api, port: 80}]}]}
        """;

    /// <summary>Defines <c>get ADDRESS PORT</c>, for an address of either family.</summary>
    private const string GetAtAddress =
        """get() { case $1 in *:*) set -- "[$1]" "$2" ;; esac; curl -gfs --noproxy '*' -m 10 "http://$1:$2" """ + OrRefused + "; }; ";

    [Theory]
    [InlineData("dual", @"10\.245\.")]
    [InlineData("ipv6", "fd45:")]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_the_README_the_mesh_and_a_Gateway_work_with_IPv6(string family, string podPrefix)
    {
        _cluster = await kubernetes.EmptyAsync(family);
        foreach (string command in Readme.Kubernetes.Skip(1).SkipLast(1))
        {
            await _cluster.RunAsync($"cd '{Checkout.Root}' && {command}");
        }

        await _cluster.PrintsAsync(Readme.Kubernetes[^1], $"(?s)(Address: {podPrefix}.*){{2}}");
        await _cluster.RunAsync("helm test k8s-consul");

        await _cluster.EmptyAsync();
        await InstallAsync(
            servers: 1, "mesh: {enabled: true, transparentProxy: true}\n  acl: {enabled: true}\n  tls: {mode: auto}", GatewayApiOptions);
        await InstallGatewayApiCrdsAsync();
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await _cluster.ApplyAsync(string.Join("\n---\n", MeshBackend, IPv6Services, MeshManifests.Api("v1", replicas: 2)));
        await _cluster.RunAsync("kubectl rollout status deployment/api-v1 --timeout=180s");
        await _cluster.ApplyAsync(MeshManifests.Idle("web"));

        const string Calls = "kubectl exec web -c main -- curl -s -m 10 -o /dev/null -o /dev/null -w '%{http_code} ' api api6";
        await _cluster.PrintsAsync(Calls, "^200 200 $");
        const string PodAddresses = "$(kubectl get pods -l app=api -o jsonpath='{..podIPs[*].ip}')";
        Assert.Equal("refused\n", await _cluster.RunAsync(GetAtAddress + $"for ip in {PodAddresses}; do get $ip 8080; done | sort -u"));

        await _cluster.PrintsAsync(GetAtAddress + $"get {GatewayAddress} 80", "^v1\n$");
        await _cluster.RunAsync("""kubectl patch service edge-gateway -p '{"spec": {"ipFamilyPolicy": "PreferDualStack"}}'""");
        const string LastAddress = "$(kubectl get service edge-gateway -o json | jq -r '.spec.clusterIPs[-1]' | grep :)";
        await _cluster.PrintsAsync(GetAtAddress + $"get {LastAddress} 80", "^v1\n$");

        const string Deny = """[{"op": "replace", "path": "/spec/sources/0/action", "value": "deny"}]""";
        await _cluster.RunAsync($"kubectl patch serviceintentions/api --type=json -p '{Deny}'");

        // A Service that the caller may not call is none of its upstreams, so the call arrives without a certificate and gets no response.
        await _cluster.PrintsAsync("! " + Calls, "^000 000 $");
        await DeleteGatewayAsync();
    }
}
