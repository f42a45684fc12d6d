using System.Globalization;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What platform teams do to namespaces: restores and quotas. Also what the operator costs their API server.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task On_an_ordinary_day_a_restored_token_works_and_its_revoked_value_does_not()
    {
        const string Synced = "kubectl wait consultoken/web --for=condition=Synced --timeout=60s";
        const string AsBackupTool = "jq '.items[] |= (del(.status) | .metadata |= {name, labels, annotations})'";
        await StartAsync(servers: 1, "acl: {enabled: true}");
        await _cluster.ApplyAsync("{apiVersion: k8sconsul.io/v1alpha1, kind: ConsulToken, metadata: {name: web}, spec: {}}");
        await _cluster.RunAsync($"{Synced} && kubectl get secret/web consultoken/web -o json | {AsBackupTool} >backup.json");
        string revoked = await SecretEntryAsync("web", "token");
        await _cluster.RunAsync("kubectl delete consultoken/web && kubectl delete secret/web --ignore-not-found");
        await _cluster.PrintsAsync(ReadSelf(revoked), "^403$");

        await _cluster.RunAsync($"kubectl create -f backup.json && {Synced}");

        await _cluster.PrintsAsync(ReadSelf(await SecretEntryAsync("web", "token")), "^200$");
        Assert.Equal("403", await _cluster.RunAsync(ReadSelf(revoked)));

        string ReadSelf(string token) =>
            $"curl -s -m 10 -o /dev/null -w %{{http_code}} -H 'X-Consul-Token: {token}' {_consul}/v1/acl/token/self";
    }

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_a_quota_restarts_no_pod_and_admits_new_ones()
    {
        const string Uids = "kubectl get pods -l k8sconsul.io/cluster=consul -o jsonpath={.items[*].metadata.uid}";
        _cluster = await kubernetes.EmptyAsync();
        await InstallGatewayApiCrdsAsync();
        await InstallAsync(servers: 1, spec: "", GatewayApiOptions);
        string before = await _cluster.RunAsync(Uids);
        try
        {
            await _cluster.RunAsync("kubectl create quota team --hard=limits.cpu=8,limits.memory=16Gi,requests.cpu=8,requests.memory=16Gi");
            await _cluster.ApplyAsync("""
                apiVersion: gateway.networking.k8s.io/v1
                kind: Gateway
                metadata: {name: edge}
                spec: {gatewayClassName: k8sconsul, listeners: [{name: http, port: 80, protocol: HTTP}]}
                """);
            await _cluster.RunAsync("kubectl wait gateway/edge --for=condition=Programmed --timeout=120s");
            Assert.Equal(before, await _cluster.RunAsync(Uids));

            await _cluster.RunAsync("kubectl delete pod consul-server-0");
            await _cluster.PrintsAsync("kubectl get pod consul-server-0 -o jsonpath={.spec.containers[0].resources.limits.cpu}", "^250m$");
            await _cluster.RunAsync("kubectl wait pod/consul-server-0 --for=condition=Ready --timeout=120s");
            await DeleteGatewayAsync();
        }
        finally
        {
            await _cluster.RunAsync("kubectl delete quota team --ignore-not-found");
        }
    }

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_the_idle_operator_of_a_mesh_sends_under_60_requests_a_minute()
    {
        // The API server has a counter for each flow schema, and none for each client. Leases and Secrets are left out.
        const string Counted = "pods, services, configmaps, serviceaccounts, persistentvolumeclaims, namespaces, events, limitranges, "
            + "resourcequotas";
        const string Groups = "apps, batch, policy, discovery.k8s.io, rbac.authorization.k8s.io, admissionregistration.k8s.io, "
            + "k8sconsul.io, consul.hashicorp.com, gateway.networking.k8s.io";
        _cluster = await kubernetes.EmptyAsync();
        await InstallWithAllFeaturesAsync();
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=GatewaysReady --timeout=180s");
        string account = await _cluster.RunAsync(
            "kubectl get pods -l app.kubernetes.io/component=operator -o jsonpath={.items[0].spec.serviceAccountName}");
        await _cluster.ApplyAsync($$"""
            apiVersion: flowcontrol.apiserver.k8s.io/v1
            kind: FlowSchema
            metadata: {name: idle-operator}
            spec:
              matchingPrecedence: 50
              priorityLevelConfiguration: {name: workload-low}
              rules:
                - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: default, name: {{account}} } }]
                  resourceRules:
                    - {verbs: ["*"], apiGroups: [""], resources: [{{Counted}}], clusterScope: true, namespaces: ["*"]}
                    - {verbs: ["*"], apiGroups: [{{Groups}}], resources: ["*"], clusterScope: true, namespaces: ["*"]}
                  nonResourceRules: [{verbs: ["*"], nonResourceURLs: ["*"]}]
            """);

        // In the first minute, the operator still checks the objects whose status has changed.
        await Task.Delay(TimeSpan.FromMinutes(1));
        int before = await CountAsync();
        await Task.Delay(TimeSpan.FromMinutes(2));
        int perMinute = (await CountAsync() - before) / 2;
        await _cluster.RunAsync("kubectl delete flowschema idle-operator");

        output.WriteLine($"the idle operator sends {perMinute} requests a minute");
        Assert.InRange(perMinute, 1, 59);

        async Task<int> CountAsync() => int.Parse(
            await _cluster.RunAsync(
                "kubectl get --raw /metrics | awk '/^apiserver_flowcontrol_dispatched_requests_total.*idle-operator/ {n += $2} "
                + "END {print n + 0}'"),
            CultureInfo.InvariantCulture);
    }
}
