using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Threading.Channels;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Controllers.Tests.Support;

/// <summary>An API server with one collection and no socket. Its watches report only what the test sends, so they can lag.</summary>
internal sealed class ScriptedCollection : HttpMessageHandler
{
    private readonly Channel<PipeWriter> _watches = Channel.CreateUnbounded<PipeWriter>();

    /// <summary>What a list returns, as JSON.</summary>
    public IReadOnlyList<string> Items { get; set; } = [];

    /// <summary>The query of each list.</summary>
    public ConcurrentQueue<string> Lists { get; } = new();

    /// <summary>A list ends only after this.</summary>
    public Task ListGate { get; set; } = Task.CompletedTask;

    /// <summary>Of every request to delete.</summary>
    public HttpStatusCode DeletionStatus { get; set; } = HttpStatusCode.OK;

    public KubeApi Connect() => new(new HttpClient(this, disposeHandler: false) { BaseAddress = new Uri("http://api.invalid/") }, "test");

    public static async Task SendAsync(PipeWriter watch, string type, string json) =>
        await watch.WriteAsync(Encoding.UTF8.GetBytes($$"""{"type": "{{type}}", "object": {{json}}}""" + "\n"));

    public Task<PipeWriter> NextWatchAsync() => _watches.Reader.ReadAsync().InTimeAsync();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string query = request.RequestUri!.Query;
        if (request.Method == HttpMethod.Delete)
        {
            return new HttpResponseMessage(DeletionStatus) { Content = new StringContent("{}") };
        }

        if (query.Contains("watch=1", StringComparison.Ordinal))
        {
            var pipe = new Pipe();
            _watches.Writer.TryWrite(pipe.Writer);
            return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StreamContent(pipe.Reader.AsStream()) };
        }

        Lists.Enqueue(query);
        string body = $$"""{"metadata": {"resourceVersion": "1"}, "items": [{{string.Join(',', Items)}}]}""";
        await ListGate.WaitAsync(cancellationToken);
        return new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(body) };
    }
}
