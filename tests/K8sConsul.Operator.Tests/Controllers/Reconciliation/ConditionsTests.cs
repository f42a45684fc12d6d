using k8s.Models;
using K8sConsul.Controllers.Reconciliation;

namespace K8sConsul.Controllers.Tests.Reconciliation;

public sealed class ConditionsTests
{
    private static readonly DateTime Before = new(2026, 3, 1, 11, 0, 0, DateTimeKind.Utc);
    private static readonly DateTime Now = new(2026, 3, 1, 12, 0, 0, DateTimeKind.Utc);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void The_time_moves_only_with_the_status(bool isTrue, bool isMoved)
    {
        V1Condition[] former =
        [
            new() { Type = "Ready", Status = "True", Reason = "Old", LastTransitionTime = Before },
            new() { Type = "Other", Status = "True", Reason = "Old", LastTransitionTime = Before },
        ];
        var conditions = new Conditions(former, generation: 7, Now);
        conditions.Set("Ready", isTrue, "New", "text");
        conditions.Set("Fresh", isTrue, "New", "text");
        Assert.Equal(["Ready", "Other", "Fresh"], conditions.All.Select(condition => condition.Type));
        Assert.Equal([isMoved ? Now : Before, Before, Now], conditions.All.Select(condition => condition.LastTransitionTime));
        Assert.Equal(["New", "Old", "New"], conditions.All.Select(condition => condition.Reason));
        Assert.Equal(7, conditions.All[0].ObservedGeneration);
    }
}
