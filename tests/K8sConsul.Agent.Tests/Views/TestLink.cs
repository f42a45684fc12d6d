using Google.Protobuf;
using K8sConsul.Agent.Views;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>A stream between views and a replica that moves only when the test says so.</summary>
internal sealed class TestLink : IDisposable
{
    private readonly ViewStore _views;
    private readonly SubscriptionSession _session;

    public TestLink(ViewStore views, TestReplica replica, SubscribeRequest? first = null)
    {
        _views = views;
        _session = replica.Hub.OpenSession();
        _session.Handle(first ?? views.Connect());
    }

    public Task Changed => _session.Changed;

    /// <summary>The number of feeds and tokens that the server's next poll visits.</summary>
    public int DueCount => _session.DueCount;

    /// <summary>A stream on which one end is of 2.2. That release neither sets nor reads the flag, and so ignores the digests.</summary>
    public static TestLink WithoutSharing(ViewStore views, TestReplica replica)
    {
        SubscribeRequest first = views.Connect();
        first.SharesCopies = false;
        return new TestLink(views, replica, first);
    }

    /// <summary>Delivers the agent's requests, and returns the server's responses without delivering them.</summary>
    public List<SubscribeResponse> Poll()
    {
        while (_views.TakeRequest() is { } request)
        {
            _session.Handle(request);
        }

        return [.. _session.Poll().Select(response => SubscribeResponse.Parser.ParseFrom(response.ToByteArray()))];
    }

    public List<SubscribeResponse> Sync()
    {
        List<SubscribeResponse> responses = Poll();
        responses.ForEach(_views.Apply);
        return responses;
    }

    public void Dispose()
    {
        _session.Dispose();
        _views.Disconnect();
    }
}
