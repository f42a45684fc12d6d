namespace K8sConsul.Template.Functions;

/// <summary>The functions of Sprig 3.3 that consul-template offers, which are those of <c>HermeticTxtFuncMap</c>.</summary>
/// <remarks>Despite its name, that set has functions that read the clock or are random, such as <c>ago</c> and <c>bcrypt</c>.</remarks>
public static class SprigFunctions
{
    /// <summary>Adds the functions. One that needs a part of the host is absent if the host lacks that part.</summary>
    public static TemplateFunctions AddSprig(this TemplateFunctions functions, FunctionHost host, string prefix = "")
    {
        ArgumentNullException.ThrowIfNull(functions);
        ArgumentNullException.ThrowIfNull(host);
        return functions.AddAll(CreateTable(host), prefix);
    }

    private static TemplateFunctions CreateTable(FunctionHost host)
    {
        var functions = new TemplateFunctions();
        SprigTexts.AddTo(functions);
        SprigWords.AddTo(functions);
        SprigPatterns.AddTo(functions, new PatternCache());
        SprigDefaults.AddTo(functions);
        SprigLists.AddTo(functions);
        SprigDicts.AddTo(functions);
        SprigNumbers.AddTo(functions);
        SprigTypes.AddTo(functions);
        SprigEncodings.AddTo(functions);
        SprigPaths.AddTo(functions);
        SprigVersions.AddTo(functions);
        SprigDates.AddTo(functions, host);
        SprigRandom.AddTo(functions, host);
        SprigSecrets.AddTo(functions, host);
        SprigCertificates.AddTo(functions, host);
        return functions;
    }
}
