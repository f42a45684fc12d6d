using System.Security.Cryptography;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Tls;

/// <summary>What the commands that write certificates share.</summary>
internal abstract class TlsCommand(Terminal terminal) : Command(terminal)
{
    protected override int HelpFlagCode => ExitCode.Success;

    public override int Run(IReadOnlyList<string> arguments)
    {
        try
        {
            return base.Run(arguments);
        }
        catch (CryptographicException failure)
        {
            return Fail($"The system's cryptography failed: {failure.Message}");
        }
    }

    protected override void OnRefused(string error)
    {
        Terminal.Error($"Failed to parse args: {error}");
    }

    /// <summary>Null when the dates of a certificate can be written; they end with the year 9999.</summary>
    protected static string? MistakeInDays(long days, DateTimeOffset now)
    {
        return days <= 0 ? "-days must be greater than zero"
            : days > (DateTimeOffset.MaxValue - now).TotalDays ? "-days is too large"
            : null;
    }

    /// <summary>Writes both files, the key readable by its owner only. Neither file may exist.</summary>
    protected int Save(string certificateFile, string keyFile, IssuedCertificate issued)
    {
        foreach ((string file, string text) in new[] { (certificateFile, issued.Certificate), (keyFile, issued.Key) })
        {
            try
            {
                if (Path.GetDirectoryName(file) is { Length: > 0 } folder)
                {
                    OwnerWritable.CreateDirectory(folder);
                }

                using var stream = new StreamWriter(file == keyFile
                    ? FileModes.CreatePrivate(file)
                    : OwnerWritable.Open(file, FileMode.CreateNew));
                stream.Write(text);
            }
            catch (Exception failure) when (GoErrors.IsFileFailure(failure))
            {
                return Fail($"open {file}: {GoErrors.OfFile(failure)}");
            }

            Terminal.Print($"==> Saved {file}");
        }

        return ExitCode.Success;
    }
}
