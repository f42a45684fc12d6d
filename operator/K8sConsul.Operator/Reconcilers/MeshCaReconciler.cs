using System.Text;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Makes the mesh CA follow <c>spec.mesh.ca</c>, and reports the leader's problems with Vault. The cluster stays Ready.</summary>
internal sealed class MeshCaReconciler(IConsulGateway consul, TimeProvider time) : ISubReconciler
{
    private const string NotApplied = "CaNotConfigured";

    /// <summary>A rotation makes a dozen requests to Vault.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Its lifetime is how long drift lasts, and the pause after a refusal.</summary>
    private readonly ExpiringCache _tried = new(TimeSpan.FromSeconds(30), time);

    public string Name => "MeshCa";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        MeshCaSpec? spec = context.Cluster.Spec.Mesh?.Ca;
        V1Condition? former = context.Cluster.Status?.Conditions?.FirstOrDefault(condition => condition.Type == MeshCaReport.Condition);
        string? vaultProblem = context.State.Capacities.Select(server => server.VaultProblem).FirstOrDefault(text => text is not null);
        if (spec is null && former is null && vaultProblem is null)
        {
            return;
        }

        // Servers read Vault's files only after they have been restarted with the new settings.
        string? server = context.Layout.Access == AccessStage.Off ? context.State.Consul?.Address : context.State.AclServer;
        bool hasTemplate = !context.IsPlanStale && !context.IsBlocked(Workloads.Servers);
        if (server is null || !hasTemplate || context.Step is not Rest || context.State.Observed.Pods.Any(pod => pod.IsOutdated))
        {
            context.Reports.MeshCa = vaultProblem is null
                ? new MeshCaReport("WaitingForServers", "the servers are starting or being updated")
                : new MeshCaReport("VaultUnavailable", vaultProblem);
            return;
        }

        string? refusal = spec is null ? null : await SyncAsync(context, spec, server, former, cancellationToken);
        context.Reports.MeshCa = (vaultProblem, refusal) switch
        {
            (_, not null) => new MeshCaReport(NotApplied, refusal),
            (not null, _) => new MeshCaReport("VaultUnavailable", vaultProblem),
            _ when spec is null => new MeshCaReport("NotManaged", "spec.mesh.ca is left out, so the CA keeps its settings", IsReady: true),
            _ => new MeshCaReport("Configured", $"the CA has the provider {MeshCaSettings.ProviderOf(spec)}", IsReady: true),
        };
        if (!context.Reports.MeshCa.IsReady)
        {
            context.Warnings.Add(new Problem(context.Reports.MeshCa.Reason, context.Reports.MeshCa.Message));
        }
    }

    /// <returns>Why the CA does not follow the spec, or null.</returns>
    private async Task<string?> SyncAsync(
        ReconcileContext context, MeshCaSpec spec, string server, V1Condition? former, CancellationToken cancellationToken)
    {
        (string key, string version) = (context.Cluster.Uid(), $"{context.Cluster.Generation()}");
        if (_tried.Has(key, version) && former?.Reason is NotApplied or "Configured" or "VaultUnavailable")
        {
            return former.Reason == NotApplied ? former.Message : null;
        }

        _tried.Set(key, version);
        try
        {
            byte[] stored = await consul.SendAsync(server, ConnectApi.CaConfiguration(), cancellationToken);
            if (MeshCaSettings.ChangeOf(spec, JsonNode.Parse(stored)) is { } change)
            {
                byte[] body = Encoding.UTF8.GetBytes(change.ToJsonString());
                await consul.SendAsync(server, ConnectApi.SetCaConfiguration(body), ChangeTimeout, cancellationToken);
                context.Events.Add(("CaConfigured", $"the mesh CA has new settings for the provider {MeshCaSettings.ProviderOf(spec)}"));
            }

            return null;
        }
        catch (ConsulException refused)
        {
            return Problem.Of(Name, refused).Message;
        }
    }
}
