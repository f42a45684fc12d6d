using System.Globalization;
using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.RemoteJobs;

/// <summary>Prints what nodes say, each line with the node's name before it.</summary>
internal sealed class JobReport(Terminal terminal, bool isVerbose)
{
    public void Acknowledged(string node) => Tell($"==> {node}: acknowledged");

    public void LifeSign(string node) => Tell($"==> {node}: heartbeat received");

    /// <param name="node">Who says it.</param>
    /// <param name="piece">Passed on as it is, but for blanks at its end.</param>
    public void Output(string node, ReadOnlySpan<byte> piece)
    {
        byte[] label = Encoding.UTF8.GetBytes($"    {PrintableText.Line(node)}: ");
        var text = new MemoryStream();
        foreach (Range line in piece.Split((byte)'\n'))
        {
            text.Write(label);
            text.Write(piece[line]);
            text.WriteByte((byte)'\n');
        }

        terminal.Print(text.GetBuffer().AsSpan(0, (int)text.Length).TrimEnd(" \t\r\n\v\f"u8));
        terminal.Print("\n"u8);
    }

    public void Finished(string node, string exitCode) => terminal.Print($"==> {node}: finished with exit code {exitCode}");

    public void Completed(int finished, int acknowledged, TimeSpan taken)
    {
        terminal.Print(string.Create(CultureInfo.InvariantCulture, $"{finished} / {acknowledged} node(s) completed / acknowledged"));
        Tell(string.Create(CultureInfo.InvariantCulture, $"Completed in {taken.TotalSeconds:F2} seconds"));
    }

    /// <summary>Names the nodes that have acknowledged the job, and not completed it. Standard output stays that of Consul.</summary>
    public void Unfinished(IReadOnlyCollection<string> nodes)
    {
        if (nodes.Count > 0)
        {
            terminal.Error($"No exit code from: {PrintableText.Line(string.Join(", ", nodes))}");
        }
    }

    private void Tell(string step)
    {
        if (isVerbose)
        {
            terminal.PrintLine(step);
        }
    }
}
