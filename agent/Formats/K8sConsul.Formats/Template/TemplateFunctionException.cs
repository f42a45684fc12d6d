using K8sConsul.Go;

namespace K8sConsul.Template;

/// <summary>Thrown by a host's function or method: execution ends with <c>error calling NAME: MESSAGE</c>.</summary>
public sealed class TemplateFunctionException : UserErrorException
{
    public TemplateFunctionException(string message)
        : base(message)
    {
    }

    public TemplateFunctionException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
