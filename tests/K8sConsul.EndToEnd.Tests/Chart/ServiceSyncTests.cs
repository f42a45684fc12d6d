namespace K8sConsul.Chart.Tests;

/// <summary>The resync interval is an hour where a test does not shorten it, so every step shows that a watch works.</summary>
public sealed class ServiceSyncTests
{
    private const string Values = "syncCatalog.consulWriteInterval=1h,syncCatalog.addK8SNamespaceSuffix=false,ui.enabled=false";
    private const string Names = "{.items[*].metadata.name}";

    [Fact]
    public async Task Services_reach_the_catalog_survive_a_failover_and_are_purged_without_the_instances_of_others()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();
        await using var sync = new SyncInstallation(server, space);
        await sync.InstallAsync(Values + ",syncCatalog.ingress.enabled=true");
        await sync.PutAsync("catalog/register", """
            {"Node": "k8s-sync", "Address": "127.0.0.1", "Service": {"Service": "web", "Address": "10.9.9.9", "Port": 1, "Tags": ["k8s"],
              "Meta": {"external-source": "kubernetes", "k8sconsul-sync-owner": "another-cluster"}}}
            """);
        await server.ApplyAsync(space, Web(isReady: false));

        BackgroundProcess first = sync.Start();
        await sync.ExpectInstancesAsync("web", "10.1.0.1:8080 critical", "10.9.9.9:1");
        await sync.ExpectEventsAsync("{.items[*].reason} {.items[*].involvedObject.kind}", "InvalidServiceSync Service");
        BackgroundProcess second = sync.Start("-resync-interval=1s");
        await server.ApplyAsync(space, Web(isReady: true));
        await sync.ExpectInstancesAsync("web", "10.1.0.1:8080 passing", "10.9.9.9:1");

        // Neither the end of one process nor the start of the next writes an instance that is up to date.
        string before = (await sync.GetAsync("health/service/web"))!.ToJsonString();
        await StopAsync(first);
        await server.ApplyAsync(space, """
            apiVersion: v1
            kind: Service
            metadata: {name: edge}
            spec: {ports: [{port: 80}], externalIPs: [192.0.2.1]}
            """);
        await sync.ExpectInstancesAsync("edge", "192.0.2.1:80");
        Assert.Equal(before, (await sync.GetAsync("health/service/web"))!.ToJsonString());

        string id = (string)(await sync.GetAsync("catalog/service/edge"))![0]!["ServiceID"]!;
        await sync.PutAsync("catalog/deregister", $$"""{"Node": "k8s-sync", "ServiceID": "{{id}}"}""");
        await sync.ExpectInstancesAsync("edge", "192.0.2.1:80");
        await server.KubectlAsync("-n", space, "delete", "service", "edge");
        await sync.ExpectInstancesAsync("edge");
        await StopAsync(second);
        Assert.DoesNotContain("register web", second.Log, StringComparison.Ordinal);

        Assert.Equal(0, await sync.Start("-purge").WaitForExitAsync());
        await sync.ExpectInstancesAsync("web", "10.9.9.9:1");
        await sync.ExpectObjectsAsync("services", Names, "consul-webhook web");
    }

    [Fact]
    public async Task Catalog_services_reach_Kubernetes_through_a_new_CA_and_stay_when_the_token_loses_its_rights()
    {
        const string Endpoints = "{.items[*].endpoints[*].addresses[0]} {.items[*].endpoints[*].conditions.ready}";
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();
        await using var sync = new SyncInstallation(server, space);
        await sync.InstallAsync(Values + ",syncCatalog.toConsul=false,syncCatalog.k8sServiceType=Headless");
        await server.KubectlAsync("-n", space, "create", "service", "externalname", "taken", "--external-name=example.org");
        await sync.PutAsync("catalog/register", Instance("taken", "10.2.0.9", "passing"));
        await sync.PutAsync("catalog/register", Instance("DB", "10.2.0.1", "passing"));

        await sync.RunAsync("consul tls ca create -domain=old && mv old-agent-ca.pem trusted.pem");
        BackgroundProcess process = sync.Start();
        await ExpectLogAsync(process, "cannot reconcile");
        await sync.RunAsync("mv consul-agent-ca.pem trusted.pem");
        await sync.ExpectObjectsAsync("endpointslices", Endpoints, "10.2.0.1 true");
        await sync.PutAsync("catalog/register", Instance("DB", "10.2.0.2", "passing"));
        await sync.ExpectObjectsAsync("endpointslices", Endpoints, "10.2.0.2 true");
        await sync.PutAsync("catalog/register", Instance("DB", "10.2.0.2", "critical"));
        await sync.ExpectObjectsAsync("endpointslices", Endpoints, "10.2.0.2 false");
        await StopAsync(process);

        await sync.SetRulesAsync("""node_prefix "" { policy = "read" }""");
        process = sync.Start("-k8s-service-type=ExternalName");
        await ExpectLogAsync(process, "the token needs service:read");
        await sync.ExpectObjectsAsync("services", Names, "consul-webhook db taken");
        await sync.SetRulesAsync("""node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""");
        await sync.ExpectObjectsAsync("services", "{.items[*].spec.externalName}", "db.service.consul example.org");

        await sync.PutAsync("catalog/deregister", """{"Node": "vm"}""");
        await sync.ExpectObjectsAsync("services,endpointslices", Names, "consul-webhook taken");
    }

    [Fact]
    public async Task Neither_a_sidecar_proxy_nor_a_name_that_the_mesh_has_granted_is_synced()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();
        await using var sync = new SyncInstallation(server, space);
        await sync.InstallAsync(Values);
        await sync.PutAsync("catalog/register", """
            {"Node": "vm", "Address": "10.2.0.254",
             "Service": {"Service": "beside-db", "Kind": "connect-proxy", "Port": 20000, "Proxy": {"DestinationServiceName": "db"}}}
            """);
        await sync.PutAsync("catalog/register", Instance("db", "10.2.0.1", "passing"));
        await server.ApplyAsync(space, """
            apiVersion: v1
            kind: Service
            metadata: {name: edge, annotations: {consul.hashicorp.com/service-name: Payments}}
            spec: {ports: [{port: 80}], externalIPs: [192.0.2.1]}
            """);

        sync.Start();
        await sync.ExpectObjectsAsync("services", Names, "consul-webhook db edge");
        await sync.ExpectInstancesAsync("payments", "192.0.2.1:80");
        await server.ApplyAsync(space, """
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulCluster
            metadata: {name: consul-consul}
            spec: {mesh: {enabled: true, identities: [{namespace: bank, services: [payments]}]}}
            """);
        await sync.ExpectInstancesAsync("payments");
        await sync.ExpectEventsAsync("{.items[*].reason} {.items[*].involvedObject.name}", "InvalidServiceSync edge");
    }

    private static Task ExpectLogAsync(BackgroundProcess process, string text) =>
        process.WaitUntilAsync(text, () => Task.FromResult(process.Log.Contains(text, StringComparison.Ordinal)));

    private static async Task StopAsync(BackgroundProcess process)
    {
        await process.SignalAsync("TERM");
        Assert.True(await process.WaitForExitAsync() == 0, process.Log);
    }

    private static string Instance(string name, string address, string status) => $$"""
        {"Node": "vm", "Address": "10.2.0.254", "Service": {"Service": "{{name}}", "Address": "{{address}}", "Port": 5432},
         "Checks": [{"Name": "{{name}}", "ServiceID": "{{name}}", "Status": "{{status}}"}]}
        """;

    private static string Web(bool isReady) => $$"""
        apiVersion: v1
        kind: Service
        metadata:
          name: web
          annotations: {consul.hashicorp.com/service-weight: heavy}
        spec: {ports: [{port: 80}]}
        ---
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata:
          name: web-1
          labels: {kubernetes.io/service-name: web}
        addressType: IPv4
        ports: [{port: 8080}]
        endpoints:
          - addresses: [10.1.0.1]
            conditions:
              ready: {{isReady}}
        """;
}
