namespace K8sConsul.Controllers.Api;

/// <summary>Describes a failed request in one line, for a log or a status.</summary>
public static class FailureText
{
    /// <summary>The message, followed by the innermost cause unless it already includes that.</summary>
    public static string Of(Exception failure)
    {
        string message = FirstLine(failure).Replace(", see inner exception.", string.Empty, StringComparison.Ordinal);
        string cause = FirstLine(failure.GetBaseException());
        return message.Contains(cause, StringComparison.Ordinal) ? message : $"{message.TrimEnd('.')}: {cause}";
    }

    /// <summary>The Kubernetes client package puts whole stack traces into its messages.</summary>
    private static string FirstLine(Exception failure) => failure.Message.Split('\n', 2)[0].TrimEnd();
}
