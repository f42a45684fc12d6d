using System.Collections.Concurrent;
using System.Diagnostics;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>Records the HTTP requests of one run of a controller, and can cut it off from both servers as a kill would.</summary>
public sealed class RequestLog(int writesAllowed = int.MaxValue)
{
    private static readonly AsyncLocal<RequestLog?> Current = new();
    private static readonly Lazy<IDisposable> Subscription = new(() => DiagnosticListener.AllListeners.Subscribe(new Observer()));

    private readonly ConcurrentQueue<Request> _requests = new();
    private int _writes;

    public Request[] Requests => [.. _requests];

    /// <summary>Whether the controller has tried one write more than it was allowed. No request passes after that.</summary>
    public bool IsKilled => Volatile.Read(ref _writes) > writesAllowed;

    /// <summary>Applies to the calling asynchronous method, and to all that it starts.</summary>
    public void Attach()
    {
        _ = Subscription.Value;
        Current.Value = this;
    }

    private void OnRequest(HttpRequestMessage message)
    {
        Uri uri = message.RequestUri!;
        bool isKeyRead = uri.AbsolutePath == "/v1/txn" && BodyOf(message).Contains("\"get\"", StringComparison.Ordinal);
        var request = new Request(message.Method != HttpMethod.Get && !isKeyRead, uri.Scheme == Uri.UriSchemeHttps, uri.PathAndQuery);
        if (request.IsWrite)
        {
            Interlocked.Increment(ref _writes);
        }

        if (IsKilled)
        {
            throw new HttpRequestException("the operator was killed");
        }

        _requests.Enqueue(request);
    }

    private static string BodyOf(HttpRequestMessage message)
    {
        using var copy = new MemoryStream();
        message.Content!.CopyTo(copy, context: null, CancellationToken.None);
        return System.Text.Encoding.UTF8.GetString(copy.ToArray());
    }

    public sealed record Request(bool IsWrite, bool IsToKubernetes, string Path)
    {
        public bool StartsReconcile => Path.Contains("/statefulsets/", StringComparison.Ordinal);
    }

    private sealed class Observer : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "HttpHandlerDiagnosticListener")
            {
                value.Subscribe(this);
            }
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value is { Key: "System.Net.Http.HttpRequestOut.Start", Value: { } payload })
            {
                Current.Value?.OnRequest((HttpRequestMessage)payload.GetType().GetProperty("Request")!.GetValue(payload)!);
            }
        }

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }
    }
}
