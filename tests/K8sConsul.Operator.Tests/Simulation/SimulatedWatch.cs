using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>A watch that reports only when it is told to, so that a seed replays.</summary>
/// <param name="selects">Gets the path of an object, and its content.</param>
internal sealed class SimulatedWatch(Func<string, JsonObject, bool> selects)
{
    /// <summary>A write ends when the client has read all of it.</summary>
    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));

    private readonly StringBuilder _events = new();

    public HttpContent Open() => new StreamContent(_pipe.Reader.AsStream());

    public void Note(string type, string path, JsonObject content)
    {
        if (selects(path, content))
        {
            _events.Append("{\"type\": \"").Append(type).Append("\", \"object\": ").Append(content.ToJsonString()).Append("}\n");
        }
    }

    /// <summary>Sends the changes so far, and waits until the client has applied them.</summary>
    /// <returns>False if the client has closed the watch.</returns>
    public async Task<bool> DeliverAsync()
    {
        if (_events.Length == 0)
        {
            return true;
        }

        await _pipe.Writer.WriteAsync(Encoding.UTF8.GetBytes(_events.ToString())).InTimeAsync();
        _events.Clear();

        // The client reads this empty line only after it has applied the lines before it.
        return !(await _pipe.Writer.WriteAsync("\n"u8.ToArray()).InTimeAsync()).IsCompleted;
    }
}
