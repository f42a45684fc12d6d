using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Applies or deletes a group of objects. One that is rejected does not stop the others.</summary>
internal sealed class ObjectsReconciler(
    string name,
    ObjectApplier objects,
    Func<ClusterLayout, IEnumerable<(DesiredObject Object, bool IsWanted)>> render,
    Workloads dependents = Workloads.None) : ISubReconciler
{
    public string Name => name;

    public Workloads BlockedByFailure(ReconcileContext context) => dependents;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        List<Exception> failures = [];
        foreach ((DesiredObject subject, bool isWanted) in render(context.Layout))
        {
            try
            {
                await objects.SetAsync(context.Layout, subject, isWanted, cancellation);
            }
            catch (Exception failure) when (failure is KubeApiException or ReconcileException)
            {
                failures.Add(failure);
            }
        }

        if (failures.Count > 0)
        {
            throw new AggregateException(failures);
        }
    }
}
