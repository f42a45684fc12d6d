using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>Several mistakes in one text, laid out as Go's multierror does.</summary>
internal sealed class ErrorList
{
    private readonly List<string> _errors = [];

    public bool Any => _errors.Count > 0;

    public IReadOnlyList<string> All => _errors;

    public void Add(string error)
    {
        _errors.Add(error);
    }

    /// <summary>Ends with an empty line.</summary>
    public override string ToString()
    {
        return GoMultiError.Text(_errors);
    }
}
