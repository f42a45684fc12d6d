namespace K8sConsul.Contracts.GoJson;

/// <summary>Input that Go's decoder would refuse; the message is the decoder's own text.</summary>
public sealed class GoJsonException(string message) : Exception(message)
{
    /// <summary>The input was empty, or ended inside a value.</summary>
    public bool IsEndOfInput { get; internal init; }

    /// <summary>The name of the field that the decoder does not know, or null if the error is another one.</summary>
    public string? UnknownField { get; init; }
}
