using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

/// <summary>Something that the user should know, for a condition and a Warning Event.</summary>
/// <param name="Cause">An unexpected exception, whose stack trace is logged.</param>
internal sealed record Problem(string Reason, string Message, Exception? Cause = null)
{
    /// <summary>The API server repeats whole objects in some errors.</summary>
    private const int MessageCharactersMax = 1024;

    /// <summary>It is shown, but does not degrade the cluster.</summary>
    public bool IsNotice { get; init; }

    public static string Shortened(string message) => message[..Math.Min(message.Length, MessageCharactersMax)];

    public static Problem Of(string step, Exception failure) => new(
        (failure as ReconcileException)?.Reason ?? step + "Failed",
        Shortened(failure.Message),
        failure is ReconcileException or KubeApiException or ConsulException ? null : failure);
}
