using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tls;
using K8sConsul.Contracts.Client;
using K8sConsul.Grpc.Net;
using K8sConsul.Outcomes;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>
/// Gets a client agent its certificate from a server, and the next one long before that ends (<c>auto_encrypt.tls</c>). Each has a new key, which never
/// leaves the agent.
/// </summary>
/// <remarks>A request shows the agent's token and no certificate, so an agent whose certificate has expired recovers too.</remarks>
/// <param name="servers">The RPC addresses of those that live.</param>
/// <param name="onFirst">The agent can speak to servers from now on.</param>
internal sealed partial class CertificateRenewal(AgentContext agent, Func<IReadOnlyList<string>> servers, Action onFirst)
{
    private static readonly TimeSpan ServerPollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>For one server.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private static readonly ExponentialBackoff _pauses = new(First: TimeSpan.FromSeconds(1), Longest: TimeSpan.FromSeconds(30));

    private readonly ILogger _logger = agent.Logger;
    private readonly Job _job = agent.Jobs.Job(JobKinds.AgentCertificate);

    /// <summary>The RPC addresses of the servers that the agent may use once they have told it that they have a leader.</summary>
    public Func<IReadOnlyList<string>> Candidates { get; init; } = static () => [];

    /// <summary>One completes when the agent moves to another cluster or finds a candidate. Either may have another CA.</summary>
    public Func<Task[]> NextChanges { get; init; } = static () => [new TaskCompletionSource().Task];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        int failures = 0;
        bool isTentative = false;
        while (true)
        {
            Task[] changes = NextChanges();
            Task reloaded = agent.Reloads.Next;
            IReadOnlyList<string> known = servers();

            // The agent uses a new cluster only after it has asked for its leader, and it needs a certificate to ask. That one is replaced
            // as soon as the agent has servers, because it may choose others.
            bool hasServers = known.Count > 0;
            if (!hasServers && !isTentative)
            {
                known = Candidates();
            }

            TimeSpan pause = ServerPollInterval;
            if (known.Count > 0 && await RequestAsync(known, cancellationToken).ConfigureAwait(false) is var (certificate, chain))
            {
                failures = 0;
                Use(certificate, chain);
                _job.Succeeded();
                isTentative = !hasServers;
                TimeSpan left = certificate.NotAfter.ToUniversalTime() - agent.Time.GetUtcNow().UtcDateTime;
                pause = isTentative ? ServerPollInterval : RenewalAfter(left, Random.Shared.NextDouble());
            }
            else if (known.Count > 0)
            {
                pause = _pauses.Pause(failures++);
                pause += AgentContext.Stagger(pause);

                // A reload may bring the missing token, or the right CA.
                changes = [.. changes, reloaded];
            }

            if (await DueTime.After(pause, agent.Time).WaitAsync(changes, cancellationToken).ConfigureAwait(false) is not null)
            {
                isTentative = false;
                failures = 0;
            }
        }
    }

    /// <summary>When half to two thirds of its time have passed, so that agents that began together do not renew together.</summary>
    /// <param name="left">Of the certificate's time.</param>
    /// <param name="random">0 to 1.</param>
    internal static TimeSpan RenewalAfter(TimeSpan left, double random) => left * ((1.0 / 2) + (random / 6));

    private void Use(X509Certificate2 certificate, X509Certificate2Collection chain)
    {
        bool isFirst = agent.Tls.AwaitsCertificate;
        agent.Tls.Use(certificate, chain);
        LogReceived(certificate.NotAfter.ToUniversalTime());
        if (isFirst)
        {
            onFirst();
        }
    }

    /// <returns>Null when no server signed; the log says why.</returns>
    private async Task<Issued?> RequestAsync(IReadOnlyList<string> known, CancellationToken cancellationToken)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        SignRequest request = Request(key);
        foreach (string server in known)
        {
            try
            {
                using var limit = new Deadline(RequestTimeout, agent.Time, cancellationToken);
                SignReply reply = await SigningProtocol.AskAsync(server, agent.Tls.RpcClient(request.Datacenter), request, limit.Token).ConfigureAwait(false);
                agent.Tls.SignerError = string.Empty;
                if (reply.Refusal.Length == 0)
                {
                    Issued issued = Join(reply, key);
                    await FollowCasAsync(reply.ServerCas, cancellationToken).ConfigureAwait(false);
                    return issued;
                }

                NoteFailure(server, reply.Refusal);
            }
            catch (Exception failure) when (failure is DialException or TlsHandshakeException or IOException or CryptographicException)
            {
                agent.Tls.SignerError = failure.Message;
                NoteFailure(server, failure.Message);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                NoteFailure(server, "no answer in time");
            }
        }

        return null;
    }

    /// <summary>After a failure the agent keeps its CAs, which have just verified a server, until its next certificate.</summary>
    private async Task FollowCasAsync(string pem, CancellationToken cancellationToken)
    {
        if (!agent.Config.Tls.AutoEncrypt.FollowsCa || pem.Length == 0)
        {
            return;
        }

        try
        {
            X509Certificate2Collection cas = new PemText(pem).Certificates();
            if (cas.Count > 0 && await LongWork.RunAsync(() => agent.Tls.Follow([.. cas]), cancellationToken).ConfigureAwait(false))
            {
                LogNewCas(cas.Count);
            }
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or TlsRefusedException or CryptographicException)
        {
            LogCasUnchanged(failure.Message);
        }
    }

    private void NoteFailure(string server, string error)
    {
        LogFailed(server, error);
        _job.Failed($"{server}: {error}");
    }

    private SignRequest Request(ECDsa key)
    {
        AutoEncryptConfig wanted = agent.Config.Tls.AutoEncrypt;
        return new SignRequest
        {
            Node = agent.Source.Node,
            Datacenter = agent.Source.Datacenter,
            Request = ByteString.CopyFrom(new CertificateRequest("CN=Consul client agent", key, HashAlgorithmName.SHA256).CreateSigningRequest()),
            Names = { "localhost", wanted.DnsNames },
            Addresses = { "127.0.0.1", "::1", wanted.IpAddresses.Select(static address => address.ToString()) },
            Token = agent.Tokens.Agent,
            WantsServerCas = wanted.FollowsCa,
        };
    }

    /// <exception cref="CryptographicException">The answer is no certificate of the authorities that came with it.</exception>
    private Issued Join(SignReply reply, ECDsa key)
    {
        using X509Certificate2 certificate = new PemText(reply.Certificate).FirstCertificate();
        X509Certificate2Collection chain = [.. CaCertificates.Parse(reply.Certificate).Skip(1)];
        return CaCertificates.Verify(certificate, chain, CaCertificates.Parse(reply.Roots), agent.Time.GetUtcNow())
            ? new Issued(certificate.CopyWithPrivateKey(key), chain)
            : throw new CryptographicException("the certificate is not valid now, or not of the servers' CA; check the clocks");
    }

    [LoggerMessage(3051, LogLevel.Information, "a server has signed this agent's certificate: valid_until={End:u}")]
    private partial void LogReceived(DateTime end);

    [LoggerMessage(3052, LogLevel.Warning, "cannot get a certificate, will try again: server={Server} error={Error}")]
    private partial void LogFailed(string server, string error);

    [LoggerMessage(3160, LogLevel.Information, "the servers' CAs have changed, and this agent now trusts only these: count={Count}")]
    private partial void LogNewCas(int count);

    [LoggerMessage(3161, LogLevel.Warning, "cannot take over the servers' CAs, will try again at the next renewal: error={Error}")]
    private partial void LogCasUnchanged(string error);

    private sealed record Issued(X509Certificate2 Certificate, X509Certificate2Collection Chain);
}
