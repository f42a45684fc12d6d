using K8sConsul.Go;
using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>Expands go-sockaddr templates such as <c>{{ GetInterfaceIP "eth0" }}</c>: Go templates with address functions.</summary>
public sealed class AddressTemplate(INetworkInterfaces interfaces)
{
    /// <summary>Leaves room for a host with 60,000 addresses, such as a Kubernetes node with one for each Service.</summary>
    public const int StepsMax = 10_000_000;

    /// <summary>The name of the template in error texts.</summary>
    private const string Name = "sockaddr.Parse";

    private static readonly TemplateRun _run = new()
    {
        MissingKey = MissingKey.Error,
        Limits = new TemplateLimits { StepsMax = StepsMax, OutputLengthMax = 1024 * 1024, TemplateDepthMax = 100 },
    };

    /// <summary>Expands the text. A text without actions stays as it is.</summary>
    /// <param name="text">The template. Its dot is the list of all addresses.</param>
    /// <param name="expanded">Empty if the template is refused.</param>
    /// <param name="error">The error text of go-sockaddr. Empty if the template is accepted.</param>
    /// <param name="cancellationToken">Ends the execution with an <see cref="OperationCanceledException"/>.</param>
    public bool TryExpand(string text, out string expanded, out string error, CancellationToken cancellationToken = default)
    {
        expanded = string.Empty;
        error = string.Empty;
        if (!text.Contains("{{", StringComparison.Ordinal))
        {
            expanded = text;
            return true;
        }

        var functions = new AddressFunctions(interfaces);
        TemplateSet template;
        try
        {
            template = new TemplateSet(functions.CreateTable()).Parse(Name, LenientSyntax.Normalize(text));
        }
        catch (TemplateException refused)
        {
            error = $"unable to parse template {GoText.Quote(text)}: {refused.Message}";
            return false;
        }

        try
        {
            expanded = template.Execute(Name, new AddressList(functions.All), _run, cancellationToken);
            return true;
        }
        catch (TemplateException refused)
        {
            error = $"unable to execute sockaddr input {GoText.Quote(text)}: {refused.Message}";
            return false;
        }
    }
}
