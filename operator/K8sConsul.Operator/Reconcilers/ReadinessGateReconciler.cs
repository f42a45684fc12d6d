using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps or removes the webhook that adds readiness gates. It needs no mesh.</summary>
internal sealed class ReadinessGateReconciler(KubeApi api, TimeProvider time) : ISubReconciler
{
    private readonly WebhookRegistration _webhook = new(api, time);

    /// <summary>Its lifetime is how long drift lasts.</summary>
    private readonly ExpiringCache _registered = new(TimeSpan.FromSeconds(30), time);

    /// <summary>The gates may have been turned off while no operator ran, so each cluster without them is checked once.</summary>
    private readonly ExpiringCache _removed = new(TimeSpan.MaxValue, time);

    public string Name => "ReadinessGate";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        bool isWanted = WebhookConfiguration.AddsGates(context.Cluster);
        if (isWanted && HasOldImage(context.State))
        {
            // The webhook stays, so that a rollout waits instead of going on without the gate that it asked for.
            context.Refusals.Add(new Problem(
                "ImageTooOld",
                $"registrators of {context.Image} open no readiness gate, so pods with one never become ready: "
                + "use an image of version 2.1 or later, or turn off registrator.readinessGate"));
        }

        (ExpiringCache current, ExpiringCache outdated) = isWanted ? (_registered, _removed) : (_removed, _registered);
        string key = context.Cluster.Uid();
        if (current.Has(key))
        {
            return;
        }

        outdated.Remove(key);
        bool isSynced = context.Layout.Platform.Webhook is not null && await _webhook.TrySyncAsync(context.Layout.Platform, cancellation);
        if (isWanted && !isSynced)
        {
            throw new ReconcileException(
                "WebhookForbidden", "registrator.readinessGate needs the webhook: upgrade the chart with registrator.readinessGate=true");
        }

        current.Set(key);
    }

    /// <summary>Registrators have the servers' image, and servers announce their release. An upgrade in progress does not count.</summary>
    private static bool HasOldImage(ClusterState state) =>
        state.Observed.Consensus is { ServersWithoutRelease.Count: > 0 } && !state.Observed.Pods.Any(pod => pod.IsOutdated);
}
