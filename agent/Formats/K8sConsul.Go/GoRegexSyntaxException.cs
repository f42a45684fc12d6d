namespace K8sConsul.Go;

/// <summary>Ends the parsing of a pattern; <see cref="GoRegex"/> turns it into a returned refusal.</summary>
internal sealed class GoRegexSyntaxException(string code, string part)
    : UserErrorException($"error parsing regexp: {code}: `{part}`");
