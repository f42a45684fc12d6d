using System.Threading.Channels;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Tests.Caching;

/// <summary>A cluster whose answers the test gives, call by call.</summary>
internal sealed class ScriptedCluster : IClusterApi
{
    private readonly Channel<Call> _calls = Channel.CreateUnbounded<Call>();

    public int Asked { get; private set; }

    public async ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        Asked++;
        var call = new Call(request) { Stop = cancellationToken };
        _calls.Writer.TryWrite(call);
        return await call.Answer.Task.WaitAsync(cancellationToken);
    }

    /// <summary>The next call that has no answer yet.</summary>
    public Task<Call> NextAsync() => _calls.Reader.ReadAsync().InTimeAsync();

    /// <summary>Waits until there is a next call, and leaves it to <see cref="NextAsync"/>.</summary>
    public Task CalledAsync() => _calls.Reader.WaitToReadAsync().InTimeAsync();

    public sealed class Call(ApiRequest request)
    {
        public ApiRequest Request => request;

        /// <summary>Cancelled when the caller no longer waits.</summary>
        public CancellationToken Stop { get; init; }

        public TaskCompletionSource<ApiResponse> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Path and parameters, in one line.</summary>
        public string Text => $"{request.Path}?{request.Query.Encode()}";

        public void Reply(ulong index, string body, TimeSpan age = default)
        {
            Answer.SetResult(ApiResponse.Text(200, body).WithMeta(new ReadMeta(index, KnownLeader: true, age, "stale")));
        }

        public void Refuse(int status, string reason)
        {
            Answer.SetResult(ApiResponse.Refusal(status, reason, RefusalTexts.CodeOf(status, reason)));
        }
    }
}
