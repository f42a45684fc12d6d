using K8sConsul.Go;

namespace K8sConsul.Server.PreparedQueries.Interpolation;

/// <summary>A text cannot be read or evaluated. The message is that of HashiCorp's language, HIL.</summary>
internal sealed class InterpolationException(string message) : UserErrorException(message)
{
    public static InterpolationException Syntax => new("parse error: syntax error");
}
