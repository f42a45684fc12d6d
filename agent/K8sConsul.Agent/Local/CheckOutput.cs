using System.Globalization;
using System.Text;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Local;

/// <summary>How much of a check's output the agent keeps.</summary>
internal static class CheckOutput
{
    /// <summary>A check may ask to keep fewer bytes of its output than the agent allows, but not more.</summary>
    public static int BytesMaxOf(CheckDefinitionRecord definition, int agentBytesMax) =>
        definition.OutputMaxSize > 0 ? (int)Math.Min(definition.OutputMaxSize, agentBytesMax) : agentBytesMax;

    /// <summary>Consul's cut of a report: the beginning is kept, in bytes, and how much there was is said.</summary>
    public static string Cut(string output, int max)
    {
        int total = Encoding.UTF8.GetByteCount(output);
        if (total <= max)
        {
            return output;
        }

        string kept = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(output).AsSpan(0, max));
        return string.Create(CultureInfo.InvariantCulture, $"{kept} ... (captured {max} of {total} bytes)");
    }
}
