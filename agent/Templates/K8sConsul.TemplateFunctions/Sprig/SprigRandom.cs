using System.Text;

namespace K8sConsul.Template.Functions;

/// <summary>The two random functions that Sprig keeps in its hermetic set.</summary>
internal static class SprigRandom
{
    public static void AddTo(TemplateFunctions functions, FunctionHost host)
    {
        if (host.Random is { } random)
        {
            functions
                .Add("randInt", (nint low, nint high) => Between(low, high, random))
                .AddWithCall("shuffle", (TemplateCall call, string text) => Shuffle(call, text, random));
        }
    }

    private static nint Between(nint low, nint high, Func<int, int> random)
    {
        Int128 count = (Int128)high - low;
        if (count <= 0 || count > int.MaxValue)
        {
            throw new TemplateFunctionException("invalid argument to Intn");
        }

        return low + random((int)count);
    }

    private static string Shuffle(TemplateCall call, string text, Func<int, int> random)
    {
        call.CountSteps(text.Length);
        Rune[] runes = [.. text.EnumerateRunes()];
        for (int i = runes.Length - 1; i > 0; i--)
        {
            int other = random(i + 1);
            (runes[i], runes[other]) = (runes[other], runes[i]);
        }

        return string.Concat(runes.Select(rune => rune.ToString()));
    }
}
