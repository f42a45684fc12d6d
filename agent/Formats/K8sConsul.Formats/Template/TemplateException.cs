using K8sConsul.Go;

namespace K8sConsul.Template;

/// <summary>A template that cannot be parsed or executed, in Go's words and with the place.</summary>
public class TemplateException : UserErrorException
{
    internal TemplateException(TemplateErrorKind kind, string message, Exception? cause = null)
        : base(message, cause)
    {
        Kind = kind;
    }

    public TemplateErrorKind Kind { get; }

    /// <summary>The message without the part that may quote the template's data. Null if the message has no such part.</summary>
    public string? MessageWithoutValues { get; internal init; }
}
