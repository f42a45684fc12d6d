using System.Security.Cryptography;
using SharpFuzz;

namespace K8sConsul.Fuzz;

/// <summary>The steps of <c>.ci/fuzz</c>. See tests/README.md.</summary>
internal static class Program
{
    private const string Usage = """
        Usage: K8sConsul.Fuzz COMMAND
          list                  prints the names of the targets
          instrument FOLDER     adds coverage counters to the product's assemblies in a copy of this program
          seed TARGET FOLDER    writes the target's seeds, and checks each one
          fuzz TARGET           takes inputs from afl-fuzz
          replay TARGET FILE    runs one input, and prints why it fails
        """;

    /// <summary>Less than the product's threads have, so that recursion without a bound overflows with a short input.</summary>
    private const int StackBytes = 512 * 1024;

    private static readonly FuzzTarget[] Targets =
    [
        // Each of the decoders parses the body again.
        new("api-body", ApiBodyTarget.Run, ApiBodyTarget.Seeds) { AllocationPerInputByte = 4096 },
        new("api-json", ApiJsonTarget.Run, ApiJsonTarget.Seeds),

        // A redirect is resolved and normalized several times, and one byte of it can become nine characters.
        new("check-response", CheckResponseTarget.Run, CheckResponseTarget.Seeds) { AllocationPerInputByte = 4096 },
        new("dns", DnsTarget.Run, DnsTarget.Seeds),

        // The automaton of a regular expression with the class of all letters costs 40 MB, and the target builds it twice.
        new("filter", FilterTarget.Run, FilterTarget.Seeds) { FixedAllocation = 256 * 1024 * 1024, AllocationPerInputByte = 64 * 1024 },
        new("gossip-message", GossipMessageTarget.Run, GossipMessageTarget.Seeds),

        // A short packet may inflate to 64 KiB, and hold a thousand messages.
        new("gossip-packet", GossipNodeTargets.RunPacket, GossipNodeTargets.PacketSeeds) { FixedAllocation = 8 * 1024 * 1024 },
        new("gossip-stream", GossipNodeTargets.RunStream, GossipNodeTargets.StreamSeeds) { FixedAllocation = 8 * 1024 * 1024 },

        // A label of two bytes becomes an object with its dictionaries, in each of several readers.
        new("hcl", HclTarget.Run, HclTarget.Seeds) { AllocationPerInputByte = 4096 },
        new("join-token", JoinTokenTarget.Run, JoinTokenTarget.Seeds),
        new("jwt-keys", JwtTargets.RunKeySet, JwtTargets.KeySetSeeds),
        new("jwt-token", JwtTargets.RunToken, JwtTargets.TokenSeeds),
        new("messagepack", MessagePackTarget.Run, MessagePackTarget.Seeds),
        new("proxy-framing", ProxyParserTargets.RunMeshFraming, ProxyParserTargets.MeshFramingSeeds),
        new("proxy-hello", ClientHelloTarget.Run, ClientHelloTarget.Seeds),
        new("proxy-protocol", ProxyProtocolTarget.Run, ProxyProtocolTarget.Seeds),
        new("proxy-http1", ProxyParserTargets.RunHttp1, ProxyParserTargets.Http1Seeds),

        // One byte of a header block can stand for a field of 4 KiB, up to the limit of 96 KiB for each block.
        new("proxy-hpack", ProxyParserTargets.RunHpack, ProxyParserTargets.HpackSeeds) { FixedAllocation = 4 * 1024 * 1024 },
        new("proxy-client", ProxyConnectionTargets.RunClient, ProxyConnectionTargets.ClientSeeds) { AllocationPerInputByte = 32 * 1024 },
        new("proxy-server", ProxyConnectionTargets.RunServer, ProxyConnectionTargets.ServerSeeds) { AllocationPerInputByte = 32 * 1024 },
        new("raft", RaftTarget.Run, RaftTarget.Seeds),

        // The reader allocates the announced size of meta.json, up to 1 MiB.
        new("snapshot-archive", SnapshotArchiveTarget.Run, SnapshotArchiveTarget.Seeds) { FixedAllocation = 2 * 1024 * 1024 },
        new("snapshot-state", SnapshotStateTarget.Run, SnapshotStateTarget.Seeds),

        // Two conversions and their trial restores each decode a record several times, into a tree of dictionaries.
        new("snapshot-import", SnapshotImportTarget.Run, SnapshotStateTarget.Seeds) { AllocationPerInputByte = 16 * 1024 },
    ];

    private static int Main(string[] arguments)
    {
        int status = 0;
        var thread = new Thread(() => status = Run(arguments), StackBytes);
        thread.Start();
        thread.Join();
        return status;
    }

    private static int Run(string[] arguments)
    {
        switch (arguments)
        {
            case ["list"]:
                Console.WriteLine(string.Join('\n', Targets.Select(target => target.Name)));
                return 0;
            case ["instrument", string folder]:
                Instrument(folder);
                return 0;
            case ["seed", string name, string folder] when Find(name) is { } target:
                return WriteSeeds(target, folder) ? 0 : 1;
            case ["fuzz", string name] when Find(name) is { } target:
                // A child process runs the inputs, so that afl-fuzz also learns of stack overflows and can end a hang.
                Fuzzer.OutOfProcess.Run(stream => target.Check(ReadToEnd(stream)));
                return 0;
            case ["replay", string name, string file] when Find(name) is { } target:
                return Replay(target, file) ? 0 : 1;
            default:
                Console.Error.WriteLine(Usage);
                return 2;
        }
    }

    private static FuzzTarget? Find(string name) => Array.Find(Targets, target => target.Name == name);

    private static void Instrument(string folder)
    {
        foreach (string assembly in Directory.GetFiles(folder, "K8sConsul.*.dll"))
        {
            if (Path.GetFileNameWithoutExtension(assembly) != typeof(Program).Assembly.GetName().Name)
            {
                Fuzzer.Instrument(assembly, matcher: _ => true, Options.Value);
            }
        }
    }

    /// <summary>afl-fuzz only warns of a seed that fails, so the seeds are checked here.</summary>
    private static bool WriteSeeds(FuzzTarget target, string folder)
    {
        Directory.CreateDirectory(folder);
        bool passed = true;
        foreach (byte[] seed in target.Seeds().Where(seed => seed.Length > 0))
        {
            string file = Path.Combine(folder, Convert.ToHexStringLower(SHA256.HashData(seed), 0, 8));
            File.WriteAllBytes(file, seed);
            passed &= Replay(target, file);
        }

        return passed;
    }

    private static bool Replay(FuzzTarget target, string file)
    {
        byte[] input = File.ReadAllBytes(file);
        try
        {
            target.Check(input);
            return true;
        }
        catch (Exception failure)
        {
            Console.Error.WriteLine($"{file}: {failure}");
            return false;
        }
    }

    private static byte[] ReadToEnd(Stream stream)
    {
        using var bytes = new MemoryStream();
        stream.CopyTo(bytes);
        return bytes.ToArray();
    }
}
