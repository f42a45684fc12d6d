using System.Net;
using System.Text.RegularExpressions;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Snapshots;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>A real API server calls the webhook.</summary>
[CiTier]
public sealed class WebhookTests : NamespaceTest
{
    private const string Asks = MeshAnnotations.Inject + ": 'true'";
    private const string Transparent = Asks + ", consul.hashicorp.com/transparent-proxy: 'true'";

    private readonly IPEndPoint _address = new(IPAddress.Loopback, Ports.Take());

    private string Configuration => WebhookConfiguration.NameOf(Namespace);

    private Platform Platform => new() { Namespaces = [Namespace], Webhook = new(null, _address) };

    [Fact]
    public async Task The_program_injects_pods_until_its_cluster_is_deleted()
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>("spec: {mesh: {enabled: true}, acl: {enabled: true}, tls: {mode: auto}}");
        cluster.Metadata = Named("consul");
        await Api.CreateAsync(ConsulCluster.Resource, cluster, default);
        await using BackgroundProcess program = await StartOperatorAsync();
        await program.WaitUntilAsync("the status asks for RBAC", () => ReportsAsync("WebhookForbidden"));
        await GrantConfigurationAsync();
        await program.WaitUntilAsync("the webhook is registered", () => ReportsAsync("WaitingForServers"));
        await program.WaitUntilAsync("it is called", async () => MeshPod.ClusterOf(await AdmitAsync(Asks)) is not null);

        V1Pod redirected = await AdmitAsync(Transparent);
        Assert.Equal("20300", redirected.Spec.Containers[0].ReadinessProbe.HttpGet.Port.Value);
        string bundle = redirected.Spec.Volumes[0].Projected.Sources[1].ConfigMap.Name;
        Assert.Contains("BEGIN CERTIFICATE", (await GetAsync(KubeResources.ConfigMaps, bundle)).Data["ca.crt"]);
        await AssertCopyJoinsAsync(redirected, "copy");
        await Server.KubectlAsync("label", "namespace", Namespace, DefaultInjection.NamespaceLabel + "=true");
        await program.WaitUntilAsync("the namespace injects", async () => MeshPod.ClusterOf(await AdmitAsync("")) is not null);
        await AssertCopyJoinsAsync(redirected, "copy-by-default");
        Assert.Contains("spec.mesh.identities", await RefusalAsync(Asks + ", SERVICE_NAME: web"));

        await PatchAsync(
            KubeResources.Namespaces, Namespace, "metadata", """{"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}""");
        await program.WaitUntilAsync("Pod Security applies", async () => (await RefusalAsync(Transparent)).Contains("NET_ADMIN"));
        V1Pod restricted = await AdmitAsync(Asks + ", consul.hashicorp.com/connect-service-upstreams: 'db:5432'");
        Assert.Equal("Always", Assert.Single(restricted.Spec.InitContainers).RestartPolicy);
        V1Pod old = await AdmitAsync(Asks + ", consul.hashicorp.com/enable-consul-dataplane-as-sidecar: 'false'");
        Assert.Equal(MeshPod.ProxyContainer, old.Spec.Containers[0].Name);
        V1Pod gateway = await AdmitAsync(Asks + ", consul.hashicorp.com/gateway-kind: ingress-gateway", container: MeshPod.ProxyContainer);
        Assert.Equal(("k8s-consul", 80), (Assert.Single(gateway.Spec.Containers).Image, gateway.Spec.Containers[0].Ports[0].ContainerPort));

        await Server.KubectlAsync("-n", Namespace, "delete", "consulcluster/consul");
        Assert.Null(await Api.GetAsync(WebhookConfiguration.Resource, null, Configuration, default));
        Assert.Null(await Api.GetAsync(KubeResources.ConfigMaps, Namespace, bundle, default));
    }

    [Theory]
    [InlineData(28, true)]
    [InlineData(27, false)]
    public async Task A_webhook_that_is_down_blocks_only_pods_of_the_mesh(int minor, bool selectsByAnnotation)
    {
        await RegisterDownAsync("mesh: {enabled: true}", minor);
        await Eventually.TrueAsync("it is called", async () => (await RefusalAsync("", labels: Asks)).Contains("failed calling webhook"));

        Assert.Equal(selectsByAnnotation, await RefusalAsync(Asks) != "");
        Assert.Empty(await RefusalAsync(""));
        Assert.Empty(await RefusalAsync("a: b", labels: "a: b"));
        Assert.Empty(await RefusalAsync(MeshAnnotations.Inject + ": 'false'"));
    }

    [Fact]
    public async Task Injection_by_default_concerns_only_the_chosen_namespaces_and_never_our_own_pods()
    {
        await RegisterDownAsync("mesh: {enabled: true, injectByDefault: true, namespaceSelector: {matchLabels: {team: a}}}");
        await Eventually.TrueAsync("it is registered", async () => await RefusalAsync(Asks) != "");
        Assert.Empty(await RefusalAsync(""));

        await LabelNamespaceAsync("team=a", expected: "default-1234.inject");
        Assert.Empty(await RefusalAsync(MeshAnnotations.Inject + ": 'false'"));
        Assert.Empty(await RefusalAsync("", labels: MeshAnnotations.Inject + ": 'false'"));
        Assert.Empty(await RefusalAsync("", labels: ClusterLayout.ClusterLabel + ": consul"));
        Assert.Empty(await RefusalAsync("", labels: SnapshotJob.OwnerLabel + ": hourly"));
        Assert.Empty(await RefusalAsync("", labels: "acme.cert-manager.io/http01-solver: 'true'"));
        Assert.Empty(await RefusalAsync("", labels: "app.kubernetes.io/name: k8s-consul, app.kubernetes.io/component: operator"));

        await LabelNamespaceAsync(DefaultInjection.NamespaceLabel + "=false", expected: "^$");
        await LabelNamespaceAsync(DefaultInjection.NamespaceLabel + "=true", expected: "namespace.inject");

        async Task LabelNamespaceAsync(string label, string expected)
        {
            await Server.KubectlAsync("label", "--overwrite", "namespace", Namespace, label);
            await Eventually.TrueAsync(label + " applies", async () => Regex.IsMatch(await RefusalAsync(""), expected));
        }
    }

    [Fact]
    public async Task The_API_server_refuses_the_same_selectors_as_the_operator()
    {
        foreach ((string selector, string? error) in NamespaceSelectorTests.Selectors.Select(row => row.Data))
        {
            V1MutatingWebhookConfiguration configuration = ConfigurationOf("mesh: {enabled: true}");
            configuration.Webhooks[0].NamespaceSelector.MatchExpressions =
                NamespaceSelector.RequirementsOf(NamespaceSelectorTests.MeshWith(selector));
            Exception? refusal =
                await Record.ExceptionAsync(() => Api.ApplyAsync(WebhookConfiguration.Resource, configuration, default, dryRun: true));
            Assert.True(
                error is null ? refusal is null : refusal is KubeApiException { Code: HttpStatusCode.UnprocessableEntity },
                $"{selector}: {refusal?.Message ?? "accepted"}");
        }
    }

    [Fact]
    public async Task The_CRD_refuses_the_same_selectors_as_the_operator()
    {
        foreach ((string selector, string? error) in NamespaceSelectorTests.Selectors.Select(row => row.Data))
        {
            var cluster = new ConsulCluster { Metadata = Named("consul") };
            cluster.Spec.Mesh = NamespaceSelectorTests.MeshWith(selector);
            Exception? refusal = await Record.ExceptionAsync(() => Api.ApplyAsync(ConsulCluster.Resource, cluster, default, dryRun: true));
            Assert.True(
                error is null ? refusal is null : refusal?.Message.Contains("mesh.namespaceSelector", StringComparison.Ordinal) == true,
                $"{selector}: {refusal?.Message ?? "accepted"}");
        }
    }

    [Fact]
    public async Task A_cluster_with_an_invalid_selector_keeps_its_last_valid_one_and_blocks_no_other_cluster()
    {
        ConsulCluster first = await CreateOwnClusterAsync("first", "matchLabels: {team: a}");
        ConsulCluster second = await CreateOwnClusterAsync("second", "matchLabels: {team: b}");
        await GrantConfigurationAsync();
        using KubeApi operatorApi = KubeApi.Connect(OperatorIdentity.Name, await NamespacedKubeconfigAsync(), TimeProvider.System);
        var registration = new WebhookRegistration(operatorApi, TimeProvider.System);
        await Eventually.TrueAsync(
            "the permissions apply", async () => await registration.TrySyncAsync(Platform, default) && await TeamOfAsync(second) == "b");

        string tooLarge = $"spec: {{mesh: {{namespaceSelector: {{{NamespaceSelectorTests.TooLarge}}}}}}}";
        await Server.KubectlAsync("-n", Namespace, "patch", "consulcluster/second", "--type=merge", "-p", tooLarge);
        await SelectAsync("first", "c");
        ConsulCluster neverValid = await CreateOwnClusterAsync("never-valid", NamespaceSelectorTests.TooLarge);
        Assert.True(await registration.TrySyncAsync(Platform, default));
        Assert.Equal(("c", "b"), (await TeamOfAsync(first), await TeamOfAsync(second)));
        Assert.Null(await TeamOfAsync(neverValid));

        await PatchAsync(ConsulCluster.Resource, "first", "spec", """{"mesh": {"enabled": false}}""");
        Assert.True(await registration.TrySyncAsync(Platform, default));
        Assert.Null(await TeamOfAsync(first));
        Assert.Equal("b", await TeamOfAsync(second));

        await SelectAsync("second", "d");
        Assert.True(await registration.TrySyncAsync(Platform, default));
        Assert.Equal("d", await TeamOfAsync(second));

        Task SelectAsync(string name, string team) => PatchAsync(
            ConsulCluster.Resource,
            name,
            "spec",
            $$"""{"mesh": {"namespaceSelector": {"matchLabels": {"team": "{{team}}"}, "matchExpressions": null} } }""");
    }

    [Fact]
    public async Task A_cluster_that_cannot_be_decoded_keeps_its_webhooks_and_a_new_one_gets_none()
    {
        ConsulCluster running = await CreateOwnClusterAsync("running", "matchLabels: {team: a}");
        ConsulCluster neverReconciled = await CreateOwnClusterAsync("never-reconciled", "matchLabels: {team: b}");
        await PatchAsync(ConsulCluster.Resource, "running", "metadata", $$"""{"finalizers": ["{{OperatorIdentity.Finalizer}}"]}""");
        await PatchAsync(ConsulCluster.Resource, "running", "spec", """{"registrator": {"readinessGate": true}}""");
        await GrantConfigurationAsync();
        using KubeApi operatorApi = KubeApi.Connect(OperatorIdentity.Name, await NamespacedKubeconfigAsync(), TimeProvider.System);
        var registration = new WebhookRegistration(operatorApi, TimeProvider.System);
        await Eventually.TrueAsync(
            "the permissions apply", async () => await registration.TrySyncAsync(Platform, default) && await TeamOfAsync(running) == "a");
        string[] expected = [.. (await WebhooksAsync()).Where(it => !it.Contains(neverReconciled.Uid(), StringComparison.Ordinal))];

        string patch = "spec: " + InstallationTests.UnreadableSpec;
        foreach (ConsulCluster cluster in new[] { running, neverReconciled })
        {
            await Server.KubectlAsync(
                "-n", Namespace, "patch", "consulcluster", cluster.Name(), "--type=merge", "-p", patch);
            await Assert.ThrowsAsync<InvalidDataException>(() => GetAsync(ConsulCluster.Resource, cluster.Name()));
        }

        Assert.True(await registration.TrySyncAsync(Platform, default));
        Assert.Equal(expected, await WebhooksAsync());

        async Task<IEnumerable<string>> WebhooksAsync() =>
            (await Api.GetAsync(WebhookConfiguration.Resource, null, Configuration, default))?.Webhooks
                .Select(webhook => KubeJson.Serialize(webhook)) ?? [];
    }

    [Fact]
    public async Task Gates_need_no_mesh_and_a_mesh_fits_its_namespace_and_stops_an_uninstall()
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>("spec: {registrator: {readinessGate: true}}");
        cluster.Metadata = Named("consul");
        await Api.CreateAsync(ConsulCluster.Resource, cluster, default);
        await GrantConfigurationAsync();
        await using BackgroundProcess program = await StartOperatorAsync();
        const string Gated = ReadinessGate.Annotation + ": 'true'";

        // The operator registers the webhook first and stores its certificate next. A pod in between is refused.
        await program.WaitUntilAsync(
            "the webhook has a certificate",
            async () => await Api.GetAsync(KubeResources.Secrets, Namespace, WebhookCertificate.SecretName, default) is not null);
        await program.WaitUntilAsync("gates are added", async () => ReadinessGate.IsDeclared(await AdmitAsync(Gated)));
        Assert.Contains("neither true nor false", await RefusalAsync(ReadinessGate.Annotation + ": maybe"));
        await CreateUninstallHookAsync(ownCluster: "");

        await PatchAsync(ConsulCluster.Resource, "consul", "spec", """{"mesh": {"enabled": true, "injectByDefault": true}}""");
        await program.WaitUntilAsync("the mesh has its objects", () => ReportsAsync("WaitingForServers"));
        await program.WaitUntilAsync("pods get a proxy", async () => MeshPod.ClusterOf(await AdmitAsync("")) is not null);
        Assert.Contains("has a mesh", (await Assert.ThrowsAsync<KubeApiException>(() => CreateUninstallHookAsync(""))).Message);
        await CreateUninstallHookAsync(ownCluster: "consul");

        await Server.ApplyAsync(Namespace, """
            apiVersion: v1
            kind: LimitRange
            metadata: {name: strict}
            spec:
              limits: [{type: Container, min: {cpu: 50m}, default: {cpu: 1}, defaultRequest: {cpu: 500m}, maxLimitRequestRatio: {cpu: 3}}]
            """);
        V1Pod? pod = null;
        await program.WaitUntilAsync("the LimitRange applies", async () =>
            (pod = await AdmitAsync(Gated)).Spec.InitContainers[0].Resources.Limits?.ContainsKey("cpu") == true);
        Assert.Equal("334m", Assert.Single(pod!.Spec.InitContainers).Resources.Requests["cpu"].ToString());
        Assert.Single(pod.Spec.ReadinessGates);

        Task CreateUninstallHookAsync(string ownCluster) => Api.CreateAsync(KubeResources.ConfigMaps, Yaml.To<V1ConfigMap>($$"""
            metadata: {generateName: hook-, namespace: {{Namespace}}, labels: {k8sconsul.io/uninstall-check: 'true'} }
            data: {ownCluster: '{{ownCluster}}'}
            """), default);
    }

    private async Task AssertCopyJoinsAsync(V1Pod original, string name)
    {
        await Server.KubectlAsync(
            "-n", Namespace, "debug", original.Name(), "--copy-to=" + name, "--image=tools", "--profile=general", "--attach=false");
        V1Pod copy = await GetAsync(KubeResources.Pods, name);
        Assert.Equal((MeshPod.ClusterOf(original), "false"), (MeshPod.ClusterOf(copy), copy.GetAnnotation("k8sconsul.io/register")));
    }

    private async Task<BackgroundProcess> StartOperatorAsync() => new(TestedProgram.Operator,
    [
        "--kubeconfig", await NamespacedKubeconfigAsync(), "--watch-namespaces=" + Namespace,
        $"--listen=http://127.0.0.1:{Ports.Take()}", $"--webhook-address={_address}",
    ]);

    /// <summary>Registers the webhooks without a server, so that each call refuses its pod and names the webhook.</summary>
    private Task<V1MutatingWebhookConfiguration> RegisterDownAsync(string spec, int minor = 34) =>
        Api.ApplyAsync(WebhookConfiguration.Resource, ConfigurationOf(spec, minor), default);

    private V1MutatingWebhookConfiguration ConfigurationOf(string spec, int minor = 34)
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{{spec}}}");
        cluster.Metadata = Named("consul");
        cluster.Metadata.Uid = "1234";
        return new WebhookConfiguration(Platform, Namespace, new(minor)).Of([cluster], stored: null)!;
    }

    private Task<ConsulCluster> CreateOwnClusterAsync(string name, string selector)
    {
        var cluster = new ConsulCluster { Metadata = Named(name), Spec = new() { Mesh = NamespaceSelectorTests.MeshWith(selector) } };
        cluster.SetAnnotation(EntityClaims.Annotation, Namespace);
        return Api.CreateAsync(ConsulCluster.Resource, cluster, default);
    }

    /// <returns>The values that the cluster's webhook requires of the label "team". Null if the cluster has no webhook.</returns>
    private async Task<string?> TeamOfAsync(ConsulCluster cluster)
    {
        V1MutatingWebhookConfiguration? stored = await Api.GetAsync(WebhookConfiguration.Resource, null, Configuration, default);
        V1MutatingWebhook? webhook = stored?.Webhooks.SingleOrDefault(it => it.Name.Contains(cluster.Uid(), StringComparison.Ordinal));
        return webhook is null
            ? null
            : string.Join(',', webhook.NamespaceSelector.MatchExpressions.Where(it => it.Key == "team").SelectMany(it => it.Values));
    }

    private async Task<bool> ReportsAsync(string reason) =>
        (await GetAsync(ConsulCluster.Resource, "consul"))
            .Status?.Conditions?.Any(it => it.Type == "MeshReady" && it.Reason == reason) == true;

    private Task GrantConfigurationAsync() => Server.ApplyAsync(Namespace, $$"""
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: {{Namespace}} }
        rules:
          - apiGroups: [admissionregistration.k8s.io]
            resources: [mutatingwebhookconfigurations]
            resourceNames: [{{Configuration}}]
            verbs: [get, create, patch, delete]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: {{Namespace}} }
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{Namespace}} }
        subjects: [{kind: ServiceAccount, name: operator, namespace: {{Namespace}} }]
        """);

    private async Task<string> RefusalAsync(string annotations, string labels = "") =>
        (await Record.ExceptionAsync(() => AdmitAsync(annotations, labels)))?.Message ?? "";

    private Task<V1Pod> AdmitAsync(string annotations, string labels = "", string container = "main")
    {
        V1Pod pod = Yaml.To<V1Pod>($$"""
            metadata: {generateName: web-, namespace: {{Namespace}}, annotations: { {{annotations}} }, labels: { {{labels}} } }
            spec:
              serviceAccountName: web
              containers:
                - name: {{container}}
                  image: auto
                  ports: [{containerPort: 80}]
                  readinessProbe: {tcpSocket: {port: 80} }
                  securityContext:
                    {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]},
                    seccompProfile: {type: RuntimeDefault} }
            """);
        return Api.CreateAsync(KubeResources.Pods, pod, default);
    }
}
