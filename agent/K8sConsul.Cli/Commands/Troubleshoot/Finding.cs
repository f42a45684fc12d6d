namespace K8sConsul.Cli.Commands.Troubleshoot;

internal enum Severity
{
    Ok,

    /// <summary>Calls can work, but some may fail.</summary>
    Warning,

    Failure,
}

/// <summary>The result of one check of <c>troubleshoot upstream</c>.</summary>
/// <param name="Fix">What the user should do; empty if nothing is wrong.</param>
internal sealed record Finding(Severity Severity, string Subject, string Text, string Fix = "");
