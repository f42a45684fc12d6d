using System.Text;

namespace K8sConsul.Mesh.Tests;

/// <summary>Builds test input from JSON with single quotes.</summary>
internal static class Samples
{
    public const string AllHttp = "proxy-defaults global 'Config':{'protocol':'http'}";

    public static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));

    public static string Text(object? value) => Encoding.UTF8.GetString(MeshJson.Serialize(value)).Replace('"', '\'');

    /// <param name="text">The kind, the name and the other members, separated by spaces.</param>
    public static ConfigEntry Entry(string text)
    {
        string[] parts = text.Split(' ', 3);
        string members = parts.Length > 2 ? "," + parts[2] : string.Empty;
        return MeshJson.ParseEntry(Json($"{{'Kind':'{parts[0]}','Name':'{parts[1]}'{members}}}")).Normalize();
    }

    public static ConfigEntrySet Entries(params IEnumerable<string> texts) => new(texts.Select(Entry));

    /// <param name="line">The method, the target and headers as <c>name=value</c>, separated by spaces.</param>
    public static DescribedRequest Request(string line)
    {
        string[] parts = line.Split(' ');
        return new DescribedRequest(
            parts[0],
            RequestTarget.Normalize(parts[1], options: null),
            parts[2..].Select(header => header.Split('=')).Select(pair => KeyValuePair.Create(pair[0], pair[1])));
    }

    /// <summary>An empty <paramref name="expected"/> stands for no error.</summary>
    public static void AssertError(string expected, string? actual) => Assert.True(
        expected.Length == 0 ? actual is null : actual?.Contains(expected, StringComparison.Ordinal) == true, actual ?? "accepted");

    public static T Pick<T>(this Random random, params T[] choices) => choices[random.Next(choices.Length)];
}
