using System.Net;
using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary><c>exec=PROGRAM ARGUMENT…</c>: a program that prints addresses, as Nomad has it. No shell is involved.</summary>
internal static class JoinCommand
{
    public const int OutputBytesMax = 64 * 1024;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <exception cref="DiscoveryException">It did not start, failed, exceeded a limit, or printed something else.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(string[] command, TimeProvider time, CancellationToken cancellationToken)
    {
        var request = new SpawnRequest(command) { Environment = SpawnRequest.OwnEnvironment() };
        CapturedProgram run;
        try
        {
            run = await CapturedProgram.RunAsync(request, OutputBytesMax, Timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (SpawnException failure)
        {
            throw new DiscoveryException($"{command[0]}: {failure.Message}");
        }

        if (!run.Status.IsSuccess)
        {
            throw new DiscoveryException(ForeignText.FailureOf(command, run));
        }

        return AddressesIn(Encoding.UTF8.GetString(run.Output));
    }

    /// <summary>Words are IP addresses with optional ports. Names are refused, because any error text would pass for some.</summary>
    internal static IReadOnlyList<string> AddressesIn(string output)
    {
        List<string> addresses = [];
        foreach (string word in output.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        {
            // jq prints strings in quotes.
            string address = word is ['"', .. var quoted, '"'] ? quoted : word;
            if (!IsAddress(address))
            {
                throw new DiscoveryException($"word {addresses.Count + 1} of the command's output is not an IP address");
            }

            addresses.Add(address);
        }

        return addresses;
    }

    private static bool IsAddress(string text)
    {
        if (!IPEndPoint.TryParse(text, out IPEndPoint? endPoint))
        {
            return false;
        }

        // .NET would also take 1 or 0x7f.1.
        return !IpText.IsFour(endPoint.Address) || IpText.TryParse(text.Split(':')[0], out _);
    }
}
