using K8sConsul.Go;

namespace K8sConsul.Mesh.Serialization;

/// <summary>Collects the errors of one document, so that the user sees them together.</summary>
internal sealed class DecodeErrors(bool strict)
{
    private const int CountMax = 32;

    private readonly List<string> _values = [];
    private readonly List<string> _keys = [];

    /// <summary>Whether unknown keys are errors.</summary>
    public bool IsStrict => strict;

    public void BadValue(string error) => Add(_values, error);

    public void BadKey(string path, string detail = "") => Add(_keys, $"invalid config key {GoText.Quote(path)}{detail}");

    public void ThrowIfAny()
    {
        if (_values.Count > 0)
        {
            string list = string.Join("\n* ", _values.Order(StringComparer.Ordinal));
            throw new MeshFormatException($"{_values.Count} error(s) decoding:\n\n* {list}");
        }

        if (_keys.Count > 0)
        {
            throw new MeshFormatException(GoMultiError.Text(_keys));
        }
    }

    private void Add(List<string> errors, string error)
    {
        errors.Add(error);
        if (errors.Count == CountMax)
        {
            ThrowIfAny();
        }
    }
}
