using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.SelfService;

/// <summary>A resource during one reconcile, and what that reconcile has found out about it.</summary>
/// <param name="decodeError">Why the resource has only its metadata; null if it is complete.</param>
internal sealed class Declared(IWatchedKind kind, IConsulResource resource, string? decodeError = null)
{
    private string _version = resource.Metadata.ResourceVersion;

    public IConsulResource Resource => resource;

    public ObjectKey Key => ObjectKey.Of(resource);

    public bool IsDeleting => resource.Metadata.DeletionTimestamp is not null;

    /// <summary>The first failure. Null: there was none so far.</summary>
    public SyncResult? Failure { get; private set; } =
        decodeError is null ? null : new SyncResult("InvalidSpec", decodeError);

    /// <summary>The fields of the status that are particular to the kind. Null: they stay as they are.</summary>
    public ResourceStatus? Observed { get; set; }

    public void Fail(string reason, string message) => Failure ??= new SyncResult(reason, message);

    /// <summary>Runs a pure check, and records why it refuses the resource.</summary>
    /// <returns>Whether the resource has had no failure.</returns>
    public bool Passes(Action check)
    {
        try
        {
            check();
        }
        catch (ReconcileException refusal)
        {
            Fail(refusal.Reason, refusal.Message);
        }

        return Failure is null;
    }

    /// <exception cref="KubeApiException">A conflict, if somebody else has changed the resource since it was read.</exception>
    public Task PatchStatusAsync(JsonObject status, CancellationToken cancellationToken) =>
        PatchAsync(new JsonObject { ["metadata"] = new JsonObject(), ["status"] = status }, "status", cancellationToken);

    public Task SetFinalizerAsync(string finalizer, bool isWanted, CancellationToken cancellationToken)
    {
        IList<string> present = resource.Metadata.Finalizers ?? [];
        if (present.Contains(finalizer) == isWanted)
        {
            return Task.CompletedTask;
        }

        IEnumerable<string> names = isWanted ? present.Append(finalizer) : present.Where(name => name != finalizer);
        var metadata = new JsonObject { ["finalizers"] = new JsonArray([.. names.Select(name => (JsonNode)name)]) };
        return PatchAsync(new JsonObject { ["metadata"] = metadata }, subresource: null, cancellationToken);
    }

    private async Task PatchAsync(JsonObject patch, string? subresource, CancellationToken cancellationToken)
    {
        patch["metadata"]!["resourceVersion"] = _version;
        _version = await kind.PatchAsync(Key, patch, subresource, cancellationToken);
    }
}
