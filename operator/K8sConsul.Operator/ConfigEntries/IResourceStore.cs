using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>A part of Consul's state that resources declare. An instance serves one reconcile.</summary>
internal interface IResourceStore
{
    bool Holds(ResourceKind kind);

    /// <summary>Reads the current state. Called before any write.</summary>
    /// <returns>The objects that the operator has written.</returns>
    Task<List<OwnedObject>> LoadAsync(CancellationToken cancellation);

    /// <returns>False if Consul already has it.</returns>
    /// <exception cref="ReconcileException">The spec is invalid, or somebody else manages the object.</exception>
    Task<bool> WriteAsync(Declaration declaration, CancellationToken cancellation);
}

/// <param name="Target">As <see cref="Declaration.Target"/>.</param>
internal sealed record OwnedObject(ResourceKind Kind, string Target, ObjectKey Owner, Func<CancellationToken, Task> DeleteAsync);
