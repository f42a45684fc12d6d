using System.Text;
using System.Text.RegularExpressions;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>A request that was sent for an example.</summary>
/// <param name="Parts">The <see cref="RequestTemplate"/> of the request.</param>
internal sealed record Exchange(object Parts, Reply Reply);

/// <summary>Turns one case into requests: it sends the examples that the case refers to, and fills the placeholders.</summary>
/// <param name="number">Makes the names of this script differ from those of others.</param>
/// <param name="holder">The ID of a session that holds locks.</param>
/// <param name="send">Sends a write for this example.</param>
internal sealed partial class RequestScript(long number, string holder, Func<RequestExample, GeneratedRequest, Task<Reply>> send)
{
    public const string ItemPrefix = "item";

    /// <summary>Repetitions end when the script has sent this much, which bounds its time.</summary>
    private const long RepeatedBytesMax = 2 * 1024 * 1024;

    private readonly Dictionary<string, Exchange> _named = [];
    private long _sentBytes;

    [GeneratedRegex(@"\[(?<name>[a-z]+)(\.(?<step>\w+))*\]", RegexOptions.ExplicitCapture)]
    private static partial Regex Placeholder { get; }

    /// <summary>Sends the case, and repeats it if it is accepted and asks for that.</summary>
    /// <returns>The last exchange that was accepted, or else the first.</returns>
    public async Task<Exchange> RunAsync(RequestCase generated)
    {
        Exchange accepted = await SendAsync(generated, repetition: 0);
        for (int i = 1; i < generated.Repetitions && accepted.Reply.IsAccepted && _sentBytes < RepeatedBytesMax; i++)
        {
            Exchange next = await SendAsync(generated, i);
            accepted = next.Reply.IsAccepted ? next : accepted;
        }

        return accepted;
    }

    /// <summary>Fills one of <see cref="RequestExample.Reads"/> or <see cref="RequestExample.Deletes"/>.</summary>
    /// <param name="line">A method, a path and perhaps a body.</param>
    public GeneratedRequest FollowUp(string line, Exchange exchange)
    {
        string[] words = line.Split(' ', 3);
        Dictionary<string, object> template = RequestTemplate.Parse(words[1], words.ElementAtOrDefault(2) ?? string.Empty);
        return RequestTemplate.ToRequest(words[0], string.Empty, JsonTree.MapTexts(template, text => Fill(text, 0, exchange)));
    }

    private async Task<Exchange> SendAsync(RequestCase generated, int repetition)
    {
        (ApiRoute route, ApiOperation operation, RequestExample example) = generated.Declared;
        await SendReferencedAsync(generated.Declared);
        object parts = JsonTree.MapTexts(RequestTemplate.Parse(example.Target, example.Body), text => Fill(text, repetition, own: null));

        // Inner fields come first, so that a list is filled with copies of its changed element.
        foreach (Variation variation in generated.Variations.OrderByDescending(variation => variation.Field.Path.Length))
        {
            parts = JsonTree.Replace(parts, variation.Field.Path, variation.Replace);
        }

        GeneratedRequest request = RequestTemplate.ToRequest(operation.Method, route.Path, parts) with
        {
            Token = example.Token is { } token ? (string)Fill(token, repetition, own: null) : null,
        };
        _sentBytes += request.Target.Length + request.Body.Length;
        return new Exchange(parts, await send(example, request));
    }

    private async Task SendReferencedAsync(DeclaredExample declared)
    {
        RequestExample example = declared.Example;
        IEnumerable<string> referenced = Placeholder.Matches($"{example.Target} {example.Body} {example.Token}")
            .Where(match => match.Groups["step"].Success)
            .Select(match => match.Groups["name"].Value);
        foreach (string name in referenced.Concat(example.After).Where(name => !_named.ContainsKey(name)))
        {
            _named[name] = await SendAsync(new RequestCase(declared.Named(name), []), repetition: 0);
        }
    }

    private object Fill(string text, int repetition, Exchange? own)
    {
        // A value that is no string, such as a binary body, can only stand alone.
        if (Placeholder.Match(text) is { Success: true } whole && whole.Length == text.Length)
        {
            return ValueOf(whole, repetition, own) ?? string.Empty;
        }

        return Placeholder.Replace(text, match => JsonTree.TextOf(ValueOf(match, repetition, own)));
    }

    private object? ValueOf(Match placeholder, int repetition, Exchange? own)
    {
        string name = placeholder.Groups["name"].Value;
        string[] steps = [.. placeholder.Groups["step"].Captures.Select(step => step.Value)];
        return name switch
        {
            "new" => $"new{number}",
            "item" => $"{ItemPrefix}{repetition}",
            "uuid" => $"{repetition:x8}-0000-4000-8000-{number:x12}",
            "holder" => holder,
            "argument" or "query" or "body" or "response" => Find(own!, [name, .. steps]),
            _ when steps.Length > 0 => Find(_named[name], steps),
            _ => Credentials.ByPlaceholder[name],
        };
    }

    private static object? Find(Exchange exchange, string[] path)
    {
        if (path[0] != "response")
        {
            return path.Aggregate<string, object?>(exchange.Parts, JsonTree.Child);
        }

        object? value = exchange.Reply.IsAccepted ? JsonTree.Parse(exchange.Reply.Text) : null;
        foreach (string step in path.Skip(1))
        {
            // A peering token is JSON in Base64.
            if (value is string token)
            {
                value = JsonTree.Parse(Encoding.UTF8.GetString(Convert.FromBase64String(token)));
            }

            value = JsonTree.Child(value, step);
        }

        return value;
    }
}
