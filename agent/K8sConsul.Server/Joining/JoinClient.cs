using K8sConsul.Grpc.Net;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Joining.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Server.Joining;

/// <summary>The joining machine's side of the exchange. It asks the token's servers in turn, until one has a final reply.</summary>
/// <param name="onWaiting">Told why a round has failed, before the pause.</param>
public sealed class JoinClient(TimeProvider time, Action<string> onWaiting)
{
    /// <summary>How long it goes on asking, while the servers start or elect a leader.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>Longer than the server's own limit, so that its reason arrives.</summary>
    private static readonly TimeSpan _requestTimeout = JoinListener.ExchangeTimeout + TimeSpan.FromSeconds(5);

    private static readonly ExponentialBackoff _pauses = new(First: TimeSpan.FromSeconds(1), Longest: TimeSpan.FromSeconds(15));

    /// <returns>A reply with a refusal if the machine was not admitted. That refusal is temporary if the time has run out.</returns>
    public async Task<JoinReply> JoinAsync(JoinToken token, JoinRequest request, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        for (int round = 0; ; round++)
        {
            JoinReply reply = await AskEachAsync(token, request, started, cancellationToken).ConfigureAwait(false);
            if (reply.Refusal is not { IsTemporary: true } refusal || time.GetElapsedTime(started) >= Timeout)
            {
                return reply;
            }

            onWaiting(refusal.Reason);
            await Task.Delay(_pauses.PauseWithJitter(round, Random.Shared), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<JoinReply> AskEachAsync(JoinToken token, JoinRequest request, long started, CancellationToken cancellationToken)
    {
        // Machines that start together spread over the servers.
        string[] addresses = [.. token.Addresses];
        Random.Shared.Shuffle(addresses);
        List<string> reasons = [];
        foreach (string address in addresses)
        {
            JoinReply reply = await AskAsync(address, token, request, cancellationToken).ConfigureAwait(false);
            if (reply.Refusal is not { IsTemporary: true } refusal)
            {
                return reply;
            }

            reasons.Add($"{address}: {refusal.Reason}");
            if (time.GetElapsedTime(started) >= Timeout)
            {
                break;
            }
        }

        return Temporary(string.Join("; ", reasons.Order(StringComparer.Ordinal)));
    }

    /// <summary>A failed verification is not final: a stranger may have a former server's address, or the clock is not set yet.</summary>
    private async Task<JoinReply> AskAsync(string address, JoinToken token, JoinRequest request, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_requestTimeout, time, cancellationToken);
        try
        {
            return await JoinProtocol.AskAsync(address, token, request, time.GetUtcNow(), deadline.Token).ConfigureAwait(false);
        }
        catch (TlsHandshakeException failure) when (SigningProtocol.IsProtocolRefused(failure))
        {
            return Temporary("the server takes no joins: it needs release 2.5 and auto_encrypt.allow_tls");
        }
        catch (Exception failure) when (failure is DialException or TlsHandshakeException or IOException)
        {
            return Temporary(failure.Message);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Temporary("no response in time");
        }
    }

    private static JoinReply Temporary(string reason) => new() { Refusal = new JoinRefusal { Reason = reason, IsTemporary = true } };
}
