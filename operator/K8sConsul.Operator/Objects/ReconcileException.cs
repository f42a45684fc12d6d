using K8sConsul.Go;

namespace K8sConsul.Operator.Objects;

/// <summary>A problem that the user has to fix. The message names the cause and the remedy.</summary>
/// <param name="reason">The reason of the condition and of the Event, in CamelCase.</param>
public sealed class ReconcileException(string reason, string message) : UserErrorException(message)
{
    public string Reason { get; } = reason;

    public static ReconcileException InvalidSpec(string message) => new("InvalidSpec", message);
}
