using System.IO.Compression;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi;
using K8sConsul.Operator.Objects;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Chart.Tests;

/// <summary>The controller of the Gateway API with the chart's settings and RBAC, against a real API server and without Consul.</summary>
public sealed class GatewayApiTests
{
    private const string Setting = $"spec.template.spec.containers[0].env[name={GatewayApiSettings.Variable}].value";
    private const string Parts = "edge-gateway";

    private const string Objects = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {ports: [{port: 80}]}}
          - {apiVersion: v1, kind: ServiceAccount, metadata: {name: clash-gateway}}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: {name: clash}
            spec: {gatewayClassName: k8sconsul, listeners: [{name: http, port: 80, protocol: HTTP}]}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: {name: edge}
            spec:
              gatewayClassName: k8sconsul
              infrastructure: {labels: {team: sales}}
              listeners:
                - {name: http, port: 80, protocol: HTTP}
                - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls}]}}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: {name: web}
            spec: {parentRefs: [{name: edge}], rules: [{backendRefs: [{name: web, port: 80}]}]}
        """;

    private const string Slice = """
        apiVersion: discovery.k8s.io/v1
        kind: EndpointSlice
        metadata: {name: web, labels: {kubernetes.io/service-name: web}}
        addressType: IPv4
        ports: [{port: 8080}]
        endpoints: [{addresses: [10.0.0.1]}]
        """;

    private const string SecondGateway = """
        apiVersion: v1
        kind: List
        items:
          - {apiVersion: v1, kind: Service, metadata: {name: secure}, spec: {ports: [{port: 443}]}}
          - apiVersion: k8sconsul.io/v1alpha1
            kind: GatewayParameters
            metadata: {name: front}
            spec: {replicas: 3, serviceType: NodePort, externalTrafficPolicy: Local, trustedProxies: [10.0.0.0/8]}
          - {apiVersion: k8sconsul.io/v1alpha1, kind: RouteProtectionFilter, metadata: {name: small}, spec: {limits: {maxRequestBytes: 9}}}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: Gateway
            metadata: {name: front}
            spec:
              gatewayClassName: k8sconsul
              infrastructure: {parametersRef: {group: k8sconsul.io, kind: GatewayParameters, name: front}}
              allowedListeners: {namespaces: {from: Same}}
              listeners: [{name: http, port: 80, protocol: HTTP}]
          - apiVersion: gateway.networking.k8s.io/v1
            kind: ListenerSet
            metadata: {name: more}
            spec: {parentRef: {name: front}, listeners: [{name: db, port: 5432, protocol: TCP}]}
          - apiVersion: gateway.networking.k8s.io/v1alpha2
            kind: TCPRoute
            metadata: {name: db}
            spec: {parentRefs: [{kind: ListenerSet, name: more}], rules: [{backendRefs: [{name: web, port: 80}]}]}
          - apiVersion: gateway.networking.k8s.io/v1
            kind: HTTPRoute
            metadata: {name: secure}
            spec:
              parentRefs: [{name: front}]
              rules:
                - filters: [{type: ExtensionRef, extensionRef: {group: k8sconsul.io, kind: RouteProtectionFilter, name: small}}]
                  backendRefs: [{name: secure, port: 443}]
          - apiVersion: gateway.networking.k8s.io/v1
            kind: BackendTLSPolicy
            metadata: {name: secure}
            spec:
              targetRefs: [{group: "", kind: Service, name: secure}]
              validation: {hostname: shop.example, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}
        """;

    private static readonly KubeResource<GatewayClass> Classes = new(GatewayApiObject.Group, "v1", "gatewayclasses", "GatewayClass", false);
    private static readonly KubeResource<KubeGateway> Gateways = new(GatewayApiObject.Group, "v1", "gateways", "Gateway");
    private static readonly KubeResource<KubeRoute> Routes = new(GatewayApiObject.Group, "v1", "httproutes", "HTTPRoute");

    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly CollectingLogger<GatewayApiTests> _log = new();
    private KubeApiServer _server = null!;
    private KubeApi _api = null!;
    private string _namespace = "";

    [Fact]
    public void It_is_off_by_default_and_then_has_no_permissions()
    {
        Charts chart = Charts.RenderPlain("gatewayApi.replicas=3");
        Assert.False(chart.Single("Deployment").Has(Setting));
        Assert.DoesNotContain(GatewayApiObject.Group, chart.Text, StringComparison.Ordinal);
        Assert.Equal(["gatewayApi.replicas"], chart.Warned);
    }

    [Fact]
    public void It_is_refused_for_an_operator_of_some_namespaces()
    {
        HelmException refusal =
            Assert.Throws<HelmException>(() => Charts.RenderPlain("gatewayApi.enabled=true,operator.watchNamespaces={shop}"));
        Assert.Equal(["gatewayApi.enabled"], Charts.Reported(refusal.Message, "ERROR: "));
    }

    [Fact]
    public void Values_for_a_load_balancer_reach_the_operator_unless_they_contradict_each_other()
    {
        const string Values = "gatewayApi: {enabled: true, externalTrafficPolicy: Local, proxyProtocol: true, generateRequestID: true, ";
        Charts chart = Charts.RenderValues(Values + "trustedProxies: [10.0.0.0/8]}");
        var settings = GatewayApiSettings.Parse(chart.Operator.Text(Setting));
        Assert.Equal(("Local", "10.0.0.0/8"), (settings.ExternalTrafficPolicy, Assert.Single(settings.TrustedProxies!)));
        Assert.Equal((true, true), (settings.ProxyProtocol, settings.GenerateRequestId));
        Assert.Empty(chart.Warned);

        HelmException refusal = Assert.Throws<HelmException>(() => Charts.RenderValues(Values + "serviceType: ClusterIP}"));
        Assert.Equal(["gatewayApi.externalTrafficPolicy", "gatewayApi.proxyProtocol"], Charts.Reported(refusal.Message, "ERROR: "));
    }

    [Fact]
    public void The_values_reach_the_operator()
    {
        Charts chart = Charts.RenderValues("""
            global: {imagePullSecrets: [{name: pull}], openshift: {enabled: true}}
            gatewayApi: {enabled: true, replicas: 3, resources: {limits: {cpu: 2}}, nodeSelector: {edge: true}, tolerations: [{key: edge}]}
            """);
        var settings = GatewayApiSettings.Parse(chart.Operator.Text(Setting));
        Assert.Equal((3, "2", "true"), (settings.Replicas, settings.Resources!.Limits["cpu"].ToString(), settings.NodeSelector!["edge"]));
        Assert.Equal(("edge", "pull", true), (settings.Tolerations![0].Key, settings.ImagePullSecrets![0].Name, settings.OpenShift));
        Assert.Equal("1Gi", settings.Resources.Limits["memory"].ToString());
        Assert.Empty(chart.Warned);
    }

    [Fact]
    public async Task A_Gateway_follows_its_objects_from_the_installation_of_the_CRDs_until_it_moves_to_another_class()
    {
        _server = await KubeApiServer.SharedAsync();
        _namespace = await _server.CreateNamespaceAsync();
        using KubeApi admin = _api = KubeApi.Connect("test", _server.Kubeconfig, TimeProvider.System);
        var chart = Charts.Deploy(
            _server, _namespace, "--set", "crds.install=false,gatewayApi.enabled=true,gatewayApi.serviceType=ClusterIP");
        var settings = GatewayApiSettings.Parse(chart.Single("Deployment").Text(Setting));
        using KubeApi limited = KubeApi.Connect(OperatorIdentity.Name, await _server.KubeconfigOfAsync(_namespace, "consul-operator"), TimeProvider.System);
        using var loggers = new LoggerFactory([new LogProvider(_log)]);
        using var stop = new CancellationTokenSource();
        var started = new TaskCompletionSource();
        var loops = LoopOwner.Standalone(loggers.CreateLogger("loops"), _time);
        Task running = new GatewayApiController(limited, settings, "image", NoClusters, _time, loggers).RunAsync(loops, stop.Token);
        try
        {
            await started.Task.InTimeAsync();
            await InstallCrdsAsync();
            await StartGatewayAsync();
            await AssertChangesRestartNoPodAsync();
            await AssertNothingIsWrittenAtRestAsync();
            await AssertScalingIsKeptAsync();
            await AssertOtherKindsAreFollowedAsync();
            await MoveToAnotherClassAsync();
        }
        finally
        {
            await stop.EndAsync(running);
        }

        ConsulCluster[] NoClusters()
        {
            started.TrySetResult();
            return [];
        }
    }

    private static string Reasons(IList<V1Condition>? conditions) => string.Join(' ', conditions?.Select(it => it.Reason) ?? []);

    /// <summary>It has so many regular expressions that a worker checks them.</summary>
    private static string RegexRoute() => $$"""
        apiVersion: gateway.networking.k8s.io/v1
        kind: HTTPRoute
        metadata: {name: regex}
        spec:
          parentRefs: [{name: edge}]
          rules:
            - matches: [{{string.Join(", ", Enumerable.Repeat("{path: {type: RegularExpression, value: /a+}}", 64))}}]
        """;

    private async Task InstallCrdsAsync()
    {
        await _server.KubectlAsync("apply", "-f", Checkout.File("tests/testbed/gateway-api-crds.yaml"));
        await Eventually.TrueAsync(
            "kubectl finds the kinds", async () => (await _server.TryKubectlAsync(["get", "gateways,backendtlspolicies"])).ExitCode == 0);
        await UntilAsync("the class is accepted", async () =>
            Reasons((await _api.GetAsync(Classes, null, "k8sconsul", default))?.Status?.Conditions) == "Accepted");
        GatewayClass created = (await _api.GetAsync(Classes, null, "k8sconsul", default))!;
        Assert.Equal("ClusterRole", Assert.Single(created.Metadata.OwnerReferences).Kind);
        string[] features = [.. created.Status!.SupportedFeatures!.Select(feature => feature.Name)];
        Assert.Equal(features.Order(StringComparer.Ordinal), features);
    }

    private async Task StartGatewayAsync()
    {
        await _server.ApplyAsync(_namespace, Objects);
        await UntilGatewayAsync("edge", "ListenersNotValid Pending");
        await UntilAsync("the route is accepted", async () =>
            Reasons((await GetAsync(Routes, "web"))!.Status?.Parents?.SingleOrDefault()?.Conditions) == "Accepted ResolvedRefs");

        await RenewCertificateAsync();
        await _server.KubectlAsync(
            "-n", _namespace, "patch", "deployment", Parts, "--subresource=status", "--type=merge",
            """--patch={"status": {"replicas": 1, "readyReplicas": 1, "availableReplicas": 1}}""");
        await UntilGatewayAsync("edge", "Accepted Programmed");
        V1Service service = (await GetAsync(KubeResources.Services, Parts))!;
        Assert.Equal([new("IPAddress", service.Spec.ClusterIP)], (await GetAsync(Gateways, "edge"))!.Status!.Addresses!);
        Assert.Equal("sales", service.GetLabel("team"));
        Assert.Equal("linux", (await GetAsync(KubeResources.Deployments, Parts))!.Spec.Template.Spec.NodeSelector["kubernetes.io/os"]);
        Assert.Equal(service.Spec.Selector, (await GetAsync(KubeResources.PodDisruptionBudgets, Parts))!.Spec.Selector.MatchLabels);

        // The pods can read their own objects, and not the Secret from which the certificate comes.
        using KubeApi pod = KubeApi.Connect("pod", await _server.KubeconfigOfAsync(_namespace, Parts), TimeProvider.System);
        Assert.NotNull(await pod.GetAsync(KubeResources.Secrets, _namespace, Parts, default));
        Task<V1Secret?> source = pod.GetAsync(KubeResources.Secrets, _namespace, "tls", default);
        Assert.True((await Assert.ThrowsAsync<KubeApiException>(() => source)).IsForbidden);

        // A Gateway does not take over an account, which may have permissions and an identity.
        await UntilGatewayAsync("clash", "Accepted Pending");
        Assert.Contains("does not belong", (await GetAsync(Gateways, "clash"))!.Status!.Conditions![1].Message, StringComparison.Ordinal);
        Assert.Null(await GetAsync(KubeResources.Deployments, "clash-gateway"));
    }

    private async Task AssertChangesRestartNoPodAsync()
    {
        await RenewCertificateAsync();
        await _server.ApplyAsync(_namespace, Slice);
        await UntilAsync("the model has the endpoint", async () => (await ModelAsync()).Backends is [{ Endpoints: ["10.0.0.1:8080"] }]);
        await _server.ApplyAsync(_namespace, RegexRoute());
        await UntilAsync("the model has the regular expression", async () =>
            (await ModelAsync()).Listeners[0].Hosts[0].Rules.Any(rule => rule.Match.PathRegex == "/a+"));
        await _server.ApplyAsync(_namespace, Objects.Replace("port: 443", "port: 8443", StringComparison.Ordinal));
        await UntilAsync("the Service has the port", async () =>
            (await GetAsync(KubeResources.Services, Parts))!.Spec.Ports is [_, { Port: 8443 }]);
        await UntilGatewayAsync("edge", "Accepted Programmed");
        Assert.Equal(1, (await GetAsync(KubeResources.Deployments, Parts))!.Generation());
    }

    /// <summary>The repair of a deleted Role shows that the controller has passed over all objects again.</summary>
    private async Task AssertNothingIsWrittenAtRestAsync()
    {
        string[] before = await VersionsAsync();
        await _api.DeleteAsync(KubeResources.Roles, _namespace, Parts, default);
        await UntilAsync("the Role is back", async () => await GetAsync(KubeResources.Roles, Parts) is not null);
        Assert.Equal(before, await VersionsAsync());

        async Task<string[]> VersionsAsync() =>
        [
            (await GetAsync(Gateways, "edge")).ResourceVersion(), (await GetAsync(Routes, "web")).ResourceVersion(),
            (await GetAsync(KubeResources.ConfigMaps, Parts)).ResourceVersion(),
            (await GetAsync(KubeResources.Secrets, Parts)).ResourceVersion(),
        ];
    }

    private async Task AssertScalingIsKeptAsync()
    {
        await _server.KubectlAsync("-n", _namespace, "scale", "deployment", Parts, "--replicas=5");
        await _server.ApplyAsync(_namespace, Objects.Replace("team: sales", "team: support", StringComparison.Ordinal));
        await UntilAsync("the Deployment is written again", async () =>
            (await GetAsync(KubeResources.Deployments, Parts)).GetLabel("team") == "support");
        Assert.Equal(5, (await GetAsync(KubeResources.Deployments, Parts))!.Spec.Replicas);
    }

    /// <summary>Each kind needs its own permissions.</summary>
    private async Task AssertOtherKindsAreFollowedAsync()
    {
        await _server.ApplyAsync(_namespace, SecondGateway);
        await UntilReasonsAsync("listenerset/more", ".status", "Accepted Pending");
        await UntilReasonsAsync("tcproute/db", ".status.parents[*]", "Accepted ResolvedRefs");
        await UntilReasonsAsync("backendtlspolicy/secure", ".status.ancestors[*]", "NoValidCACertificate InvalidCACertificateRef");

        string authority = Encoding.ASCII.GetString((await GetAsync(KubeResources.Secrets, "tls"))!.Data["tls.crt"]);
        await _server.KubectlAsync("-n", _namespace, "create", "configmap", "ca", "--from-literal=ca.crt=" + authority);
        await UntilReasonsAsync("backendtlspolicy/secure", ".status.ancestors[*]", "Accepted ResolvedRefs");
        await UntilAsync("the pods have a Deployment", async () => await GetAsync(KubeResources.Deployments, "front-gateway") is not null);
        await UntilAsync("the model has the CA and the limit", async () => await ModelAsync("front-gateway") is
        {
            Authorities: [_],
            Listeners: [{ Hosts: [{ Rules: [{ Limits.MaxRequestBytes: 9 }] }] }, { Port: 5432 }],
        });

        V1ServiceSpec service = (await GetAsync(KubeResources.Services, "front-gateway"))!.Spec;
        Assert.Equal(("NodePort", "Local"), (service.Type, service.ExternalTrafficPolicy));
        Assert.Equal(3, (await GetAsync(KubeResources.Deployments, "front-gateway"))!.Spec.Replicas);

        Task UntilReasonsAsync(string name, string path, string reasons) => UntilAsync($"{name} is {reasons}", async () =>
            await _server.KubectlAsync("-n", _namespace, "get", name, "-o", $"jsonpath={{{path}.conditions[*].reason}}") == reasons);
    }

    private async Task MoveToAnotherClassAsync()
    {
        var theirs = new GatewayClass { Metadata = new() { Name = "theirs" }, Spec = new("a.example/b", null) };
        await _api.CreateAsync(Classes, theirs, default);
        await _server.ApplyAsync(_namespace, Objects.Replace("k8sconsul", "theirs", StringComparison.Ordinal));
        await UntilAsync("the pods are gone", async () => await GetAsync(KubeResources.Deployments, Parts) is null);
        await UntilAsync("the route has no parent", async () => (await GetAsync(Routes, "web"))!.Status!.Parents is []);
        Assert.Null(await GetAsync(KubeResources.Secrets, Parts));
        Assert.Null(await GetAsync(KubeResources.PodDisruptionBudgets, Parts));
        Assert.NotNull(await GetAsync(KubeResources.ServiceAccounts, "clash-gateway"));
        Assert.Null((await _api.GetAsync(Classes, null, "theirs", default))!.Status);
    }

    private async Task RenewCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(_time.GetUtcNow(), _time.GetUtcNow().AddDays(1));
        byte[] chain = Encoding.ASCII.GetBytes(certificate.ExportCertificatePem());
        byte[] privateKey = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem());
        var secret = new V1Secret
        {
            Metadata = new() { NamespaceProperty = _namespace, Name = "tls" },
            Data = new Dictionary<string, byte[]> { ["tls.crt"] = chain, ["tls.key"] = privateKey },
        };
        await _api.ApplyAsync(KubeResources.Secrets, secret, default);

        string digest = Convert.ToHexStringLower(SHA256.HashData(chain));
        await UntilAsync("the model has the certificate", async () => (await ModelAsync()).Certificates.Any(it => it.Digest == digest));
        Assert.Equal(chain, (await GetAsync(KubeResources.Secrets, Parts))!.Data[(await ModelAsync()).Certificates[0].Name + ".crt"]);
    }

    private async Task<GatewayModel> ModelAsync(string name = Parts)
    {
        byte[] compressed = (await GetAsync(KubeResources.ConfigMaps, name))!.BinaryData["model.json.gz"];
        await using var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        using var json = new MemoryStream();
        await gzip.CopyToAsync(json);
        return MeshJson.Parse<GatewayModel>(json.ToArray(), strict: true);
    }

    private Task<T?> GetAsync<T>(KubeResource<T> resource, string name)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> => _api.GetAsync(resource, _namespace, name, default);

    private Task UntilGatewayAsync(string name, string reasons) => UntilAsync($"{name} is {reasons}", async () =>
        await GetAsync(Gateways, name) is { Status.Conditions: { } conditions } gateway
        && Reasons(conditions) == reasons && conditions.All(condition => condition.ObservedGeneration == gateway.Generation()));

    /// <summary>The controller's clock runs only here.</summary>
    private Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(
        what,
        () =>
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            return condition();
        },
        () => string.Join('\n', _log.Lines.TakeLast(8)));
}
