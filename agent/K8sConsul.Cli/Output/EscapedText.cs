using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Cli.Output;

/// <summary>An interpolated string whose literal parts are the layout, and whose values each stay on their line.</summary>
[InterpolatedStringHandler]
internal readonly struct EscapedText(int literalLength, int formattedCount)
{
    private const int ValueLengthGuess = 16;

    private readonly StringBuilder _text = new(literalLength + (formattedCount * ValueLengthGuess));

    /// <summary>For text that is put together before it is printed.</summary>
    public static string Of(EscapedText text) => text.ToString();

    public void AppendLiteral(string literal) => _text.Append(literal);

    public void AppendFormatted<T>(T value, int alignment = 0, string? format = null)
    {
        string text = PrintableText.Line(
            value is IFormattable formattable ? formattable.ToString(format, CultureInfo.InvariantCulture) : value?.ToString());
        _text.Append(alignment < 0 ? text.PadRight(-alignment) : text.PadLeft(alignment));
    }

    public override string ToString() => _text.ToString();
}
