namespace K8sConsul.Ui;

/// <summary>The files of the web page, as <c>npm run build</c> made them.</summary>
public static class BuiltPage
{
    /// <summary>Names and contents.</summary>
    public static IEnumerable<KeyValuePair<string, byte[]>> Read()
    {
        foreach (string name in typeof(BuiltPage).Assembly.GetManifestResourceNames())
        {
            using Stream content = typeof(BuiltPage).Assembly.GetManifestResourceStream(name)!;
            byte[] bytes = new byte[content.Length];
            content.ReadExactly(bytes);
            yield return KeyValuePair.Create(name, bytes);
        }
    }
}
