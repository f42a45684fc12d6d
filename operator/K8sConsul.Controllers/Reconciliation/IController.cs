using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Reconciliation;

/// <summary>Brings the world closer to what an entity asks for.</summary>
/// <remarks>Called again after each change and each failure, so it decides by what is there, not by what it did before.</remarks>
public interface IController<in TEntity>
    where TEntity : class, IKubernetesObject<V1ObjectMeta>
{
    /// <returns>When to look again although nothing was heard. Null: at the next resynchronisation.</returns>
    Task<TimeSpan?> ReconcileAsync(TEntity entity, CancellationToken cancellation);

    /// <summary>The entity is gone, or is another installation's. No reconcile of it runs at the same time.</summary>
    Task ForgetAsync(ObjectKey key) => Task.CompletedTask;
}

/// <summary>Cleans up what Kubernetes does not remove with an entity. Until it is done the entity stays.</summary>
public interface IFinalizer<in TEntity>
    where TEntity : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>The name in the entity's list of finalizers, such as "k8sconsul.io/cleanup".</summary>
    string Identifier { get; }

    /// <returns>Null: done. Otherwise when to go on.</returns>
    Task<TimeSpan?> FinalizeAsync(TEntity entity, CancellationToken cancellation);
}
