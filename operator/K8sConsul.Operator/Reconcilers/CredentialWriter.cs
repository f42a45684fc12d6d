using System.Diagnostics;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Carries out a <see cref="CredentialAction"/>. It decides nothing.</summary>
internal sealed class CredentialWriter(KubeApi api, IConsulGateway consul, ObjectApplier objects, PodStopper pods, TimeProvider time)
{
    /// <summary>Its lifetime is how long a deleted token stays missing.</summary>
    private readonly ExpiringCache _ensured = new(TimeSpan.FromSeconds(30), time);

    /// <param name="secrets">As they were observed or last written. It gets the result of each write.</param>
    public async Task CarryOutAsync(
        ReconcileContext context, CredentialAction action, Dictionary<string, V1Secret?> secrets, CancellationToken cancellationToken)
    {
        ClusterState state = context.State;
        ClusterLayout layout = state.Layout;
        switch (action)
        {
            case CreateSecret(var secret):
                secrets[secret.Name()] = await api.CreateAsync(KubeResources.Secrets, secret, cancellationToken);
                break;
            case UpdateSecret(var name, var entries):
                secrets[name] = await api.UpdateSecretAsync(secrets[name]!, entries, cancellationToken);
                break;
            case RetainSecret(var name):
                secrets[name] = await RetainAsync(secrets[name]!, cancellationToken);
                break;
            case ApplySecret(var secret):
                await new DesiredObject<V1Secret>(KubeResources.Secrets, secret).ApplyAsync(api, cancellationToken);
                break;
            case PublishCas(var bundle):
                await objects.SetAsync(layout, ClusterCertificates.TrustedCas(layout, bundle), isWanted: true, cancellationToken);
                break;
            case StopAgents stop:
                await StopAsync(context, stop, cancellationToken);
                break;
            case ReloadPods reload:
                await ReloadAsync(state, reload, cancellationToken);
                break;
            case ChangeKeyring change:
                await ChangeKeyringAsync(state.Consul!.Address, change, cancellationToken);
                break;
            case EnsureManagementToken(var token):
                await EnsureTokenAsync(state, "management", token, TokenPolicy.GlobalManagement, cancellationToken);
                break;
            case EnsureTokens:
                await EnsureTokensAsync(state, secrets[layout.AclSecretName]!, cancellationToken);
                break;
            case RemoveRequest(var annotation):
                await api.RemoveAnnotationAsync(state.Cluster, annotation, cancellationToken);
                break;
            default:
                Note(context, action);
                break;
        }
    }

    private static void Note(ReconcileContext context, CredentialAction action)
    {
        switch (action)
        {
            case AdvanceLayout(var change):
                context.Layout = change(context.Layout);
                break;
            case RecordEvent(var reason, var message):
                context.Events.Add((reason, message));
                break;
            case ReportGossipKey(var id):
                context.Reports.GossipKeyId = id;
                break;
            case ReportExpiry(var certificates, var ca):
                context.Reports.Expiry = (certificates, ca);
                break;
            default:
                throw new UnreachableException(action.GetType().Name);
        }
    }

    private async Task StopAsync(ReconcileContext context, StopAgents stop, CancellationToken cancellationToken)
    {
        try
        {
            await pods.ReplaceAsync(context, stop.Pods, cancellationToken);
        }
        catch (Exception failure) when (stop.IsRepeated && failure is ReconcileException or KubeApiException)
        {
            context.Warnings.Add(Problem.Of("Agents", failure));
        }
    }

    private Task<V1Secret> RetainAsync(V1Secret secret, CancellationToken cancellationToken)
    {
        // It also has the label by which Argo CD tracks objects.
        JsonObject patch = Ownership.RetentionPatch(secret.Metadata)!;
        patch["metadata"]!["resourceVersion"] = secret.ResourceVersion();
        patch["metadata"]!["labels"] = new JsonObject { [ClusterLayout.InstanceLabel] = null };
        return api.MergeAsync(KubeResources.Secrets, secret.Namespace(), secret.Name(), patch, cancellationToken);
    }

    private Task ReloadAsync(ClusterState state, ReloadPods reload, CancellationToken cancellationToken)
    {
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = CertificateProbe.ConcurrentPodsMax,
            CancellationToken = cancellationToken,
        };
        return Parallel.ForEachAsync(reload.Pods, options, async (pod, stop) =>
        {
            AgentAccess access = ClusterReader.AccessTo(pod, state.Cluster, state.Token, reload.TrustedCas, ClusterReader.IsServer(pod));
            await consul.ReloadAsync(pod.Status.PodIP, access, stop);
        });
    }

    private Task ChangeKeyringAsync(string address, ChangeKeyring change, CancellationToken cancellationToken) => change.Step switch
    {
        GossipStep.Install => consul.InstallKeyAsync(address, change.Key, cancellationToken),
        GossipStep.Use => consul.UseKeyAsync(address, change.Key, cancellationToken),
        GossipStep.Remove => consul.RemoveKeyAsync(address, change.Key, cancellationToken),
        _ => throw new UnreachableException(change.Step.ToString()),
    };

    private async Task EnsureTokensAsync(ClusterState state, V1Secret secret, CancellationToken cancellationToken)
    {
        // A restored snapshot may lack the tokens.
        V1ObjectMeta cluster = state.Cluster.Metadata;
        string? restore = cluster.Annotation(RestoreController.RestoredAnnotation);
        string version = $"{cluster.Generation} {secret.Metadata.ResourceVersion} {restore}";
        if (_ensured.Has(cluster.Uid, version))
        {
            return;
        }

        foreach ((string entry, TokenPolicy policy) in ClusterTokens.Policies(state.Cluster.Spec))
        {
            if (entry != ClusterTokens.Metrics || secret.Entry(entry) is not null)
            {
                TokenPolicy wanted = policy with { MustBeOwn = state.Cluster.Spec.Migration is not null };
                await EnsureTokenAsync(state, entry, secret.RequiredEntry(entry).Trim(), wanted, cancellationToken);
            }
        }

        _ensured.Set(cluster.Uid, version);
    }

    private Task EnsureTokenAsync(ClusterState state, string name, string token, TokenPolicy policy, CancellationToken cancellationToken)
    {
        ClusterLayout layout = state.Layout;
        string description = $"{name} of {layout.Namespace}/{layout.Name}, {TokenPolicy.DescriptionSuffix}";
        return consul.EnsureTokenAsync(state.AclServer!, layout.Primary, token, policy, description, cancellationToken);
    }
}
