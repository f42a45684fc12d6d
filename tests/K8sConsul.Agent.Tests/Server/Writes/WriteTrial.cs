using K8sConsul.Agent.Tests.Http.Reads;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Server.Coordinates;
using K8sConsul.State;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>Sends one case to a server of its own, and checks all that the server must guarantee after a write.</summary>
internal sealed class WriteTrial
{
    private readonly StartingState _start;
    private readonly LoneServer _server;
    private readonly RequestScript _script;

    /// <summary>Whether the last accepted write went through the log.</summary>
    private bool _wasProposed;

    private WriteTrial(StartingState start, LoneServer server)
    {
        _start = start;
        _server = server;
        _script = new RequestScript(number: 1, StartingState.Holder, (example, request) => WriteAsync(request, example.IsStoredLater));
    }

    /// <returns>Null if the server has stored the write, and otherwise its response.</returns>
    public static async Task<Reply?> RunAsync(StartingState start, RequestCase generated)
    {
        await using LoneServer server = await LoneServer.StartAsync(start.State);
        if (generated.Declared.Example.IsStoredLater)
        {
            server.StartDutiesOf<CoordinateModule>();
        }

        return await new WriteTrial(start, server).RunAsync(generated);
    }

    private async Task<Reply?> RunAsync(RequestCase generated)
    {
        Exchange stored = await _script.RunAsync(generated);
        if (!stored.Reply.IsAccepted || !_wasProposed)
        {
            return stored.Reply;
        }

        RequestExample example = generated.Declared.Example;
        GeneratedRequest[] reads = [.. example.Reads.Select(path => _script.FollowUp($"GET {path}", stored))];
        foreach (GeneratedRequest read in reads.Concat(_start.Listings))
        {
            Reply reply = await _server.SendAsync(read);
            Assert.True(reply.Status < 500, $"after the write, {read} gets {reply}");
        }

        foreach (GeneratedRequest read in _start.VariedReads)
        {
            GeneratedReadTests.AssertExpected(read.Target, await _server.SendAsync(read));
        }

        StateChecks.AssertRestores(_server.State);
        if (example.Deletes.Count > 0)
        {
            await AssertDeletesAsync(example.Deletes.Select(line => _script.FollowUp(line, stored)), reads[0]);
        }

        return null;
    }

    private async Task AssertDeletesAsync(IEnumerable<GeneratedRequest> deletes, GeneratedRequest read)
    {
        Reply before = await _server.SendAsync(read);
        Assert.True(ShowsRecord(before), $"after the write, {read} gets {before}");
        foreach (GeneratedRequest delete in deletes)
        {
            Reply reply = await WriteAsync(delete, isStoredLater: false);
            Assert.True(reply.IsAccepted, $"{delete} gets {reply}");
        }

        Reply after = await _server.SendAsync(read);
        if (ShowsRecord(after))
        {
            // A read by a prefix also shows the records that were there before.
            await using LoneServer untouched = await LoneServer.StartAsync(_start.State);
            Assert.True(after == await untouched.SendAsync(read), $"after the deletion, {read} gets {after}");
        }
    }

    private static bool ShowsRecord(Reply reply) => reply.Status == 200 && reply.Text.Trim() is not ("null" or "[]");

    private async Task<Reply> WriteAsync(GeneratedRequest request, bool isStoredLater)
    {
        StateSnapshot before = _server.State;
        ulong index = _server.LastIndex;
        Reply reply = await _server.SendAsync(request);
        if (isStoredLater && reply.IsAccepted)
        {
            await _server.Raft.WaitAppliedAsync(index + 1, TestContext.Current.CancellationToken).InTimeAsync();
        }

        StateSnapshot state = before;
        byte[][] entries = _server.CommandsAfter(index);
        foreach (byte[] entry in entries)
        {
            state = StateChecks.AssertAppliesWithinPrediction(state, entry, _start);
        }

        Assert.False(_server.Raft.Completed.IsCompleted, $"the server has stopped: {_server.Raft.Completed.Exception}");
        if (reply.IsAccepted)
        {
            _wasProposed = entries.Length > 0;
        }
        else if (entries.Length > 0)
        {
            StateChecks.AssertSame(before, _server.State, $"the refusal \"{reply}\"");
        }

        return reply;
    }
}
