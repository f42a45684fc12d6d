using System.Globalization;
using System.Text;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Reviews.PathMistakes;

namespace K8sConsul.Mesh.Reviews;

/// <summary>Finds rules whose paths no request has, once a client has escaped them and the proxy has normalized them.</summary>
internal static class PathSpelling
{
    /// <param name="options">From the mesh entry; null for the defaults.</param>
    /// <returns>Null if a request for one of the rule's own paths matches it.</returns>
    public static string? FindMistake(SampledRule rule, RequestNormalization? options)
    {
        // An ordinary rule ends here, so its regular expression is not compiled.
        string plainest = rule.Paths[0];
        if (Receive(plainest, options) == plainest)
        {
            return null;
        }

        // A prefix may end within an escape.
        string[] completed = rule.Match.PathPrefix.Length > 0 ? [plainest + "B", plainest + "2B"] : [];
        string[] own = [.. rule.Paths.Concat(completed).Where(path => rule.MatchesPath(path))];
        if (own.Length == 0 || Array.Exists(own, path => Receive(path, options) is { } received && Takes(rule, received)))
        {
            return null;
        }

        string written = Quote(Shortened(own[0]));
        if (own[0].AsSpan().ContainsAny('?', '#'))
        {
            return $"a path has no query or fragment, so no request has the path {written}";
        }

        return Receive(own[0], options) is { } spelling
            ? $"rules see the path {written} as {Quote(Shortened(spelling))}, so use that spelling"
            : $"the proxy rejects a request for {written} before it applies any rule";
    }

    private static bool Takes(SampledRule rule, string path) =>
        rule.MatchesPath(path) || (rule.MatchesReadings && Array.Exists(PathReadings.Of(path), reading => rule.MatchesPath(reading)));

    /// <returns>The path that rules see when a client asks for this text. Null if the proxy rejects the request.</returns>
    private static string? Receive(string text, RequestNormalization? options)
    {
        var target = RequestTarget.Normalize(AsSent(text), options);
        return target.Action == TargetAction.Reject ? null : target.Path.ToString();
    }

    /// <summary>A client drops the fragment, and escapes what a request line cannot contain.</summary>
    private static string AsSent(string text)
    {
        var sent = new StringBuilder(text.Length);
        foreach (byte next in Encoding.UTF8.GetBytes(text.Split('#', 2)[0]))
        {
            if ((char)next is >= '!' and <= '~')
            {
                sent.Append((char)next);
            }
            else
            {
                sent.Append(CultureInfo.InvariantCulture, $"%{next:X2}");
            }
        }

        return sent.ToString();
    }
}
