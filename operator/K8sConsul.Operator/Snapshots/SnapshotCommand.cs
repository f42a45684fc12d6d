using System.CommandLine;
using Amazon.Runtime;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Snapshots.Storage;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Operator.Snapshots;

/// <summary><c>consul-operator snapshot save|restore</c>: what the Jobs run.</summary>
public static class SnapshotCommand
{
    private const string TerminationLog = "/dev/termination-log";

    private static readonly Option<string> Address = new("--address") { Description = "A server: host:port.", Required = true };
    private static readonly Option<string> Backup = Text("--prefix", "The backup's name, with which its files begin.", "");
    private static readonly Option<string> Folder = Text("--folder", "The local folder of the snapshots.", SnapshotJob.Folder);
    private static readonly Option<string?> Bucket = new("--s3-bucket") { Description = "Use this bucket instead of the local folder." };
    private static readonly Option<string> BucketFolder = Text("--s3-folder", "The folder in the bucket.", "");
    private static readonly Option<string> Region = Text("--s3-region", "The region of the bucket.", "us-east-1");
    private static readonly Option<string?> Endpoint = new("--s3-endpoint") { Description = "The URL of the service. Default: Amazon S3." };
    private static readonly Option<bool> PathStyle = new("--s3-path-style") { Description = "Put the bucket into the path of requests." };
    private static readonly Option<bool> UseRole = new("--s3-use-role") { Description = "Use the IAM role of the pod's service account." };
    private static readonly Option<string?> Encryption = new("--s3-encryption") { Description = "Server-side: AES256 or aws:kms." };
    private static readonly Option<string?> KmsKeyId = new("--s3-kms-key-id") { Description = "The key for aws:kms." };

    public static Command Create(TimeProvider time)
    {
        var keep = new Option<int>("--keep") { Description = "How many snapshots are kept.", DefaultValueFactory = _ => 7 };
        var save = new Command("save", "Takes a snapshot.") { keep };
        save.SetAction((arguments, stop) =>
            RunAsync(arguments, time, transfer => transfer.BackUpAsync(arguments.GetValue(Backup)!, arguments.GetValue(keep), stop), stop));

        var file = new Option<string?>("--file") { Description = "The snapshot. Default: the newest of the backup." };
        var safety = new Option<string?>("--safety") { Description = "First save the present data in a file whose name begins with this." };
        var restore = new Command("restore", "Replaces all data by that of a snapshot.") { file, safety };
        restore.SetAction((arguments, stop) => RunAsync(
            arguments,
            time,
            transfer => transfer.RestoreAsync(arguments.GetValue(Backup)!, arguments.GetValue(file), arguments.GetValue(safety), stop),
            stop));

        Option[] shared = [Address, Backup, Folder, Bucket, BucketFolder, Region, Endpoint, PathStyle, UseRole, Encryption, KmsKeyId];
        foreach (Option common in shared)
        {
            save.Add(common);
            restore.Add(common);
        }

        return new Command("snapshot", "Snapshots on a volume or in S3: for the Jobs of ConsulBackup and ConsulRestore.") { save, restore };
    }

    private static Option<string> Text(string name, string description, string defaultValue) =>
        new(name) { Description = description, DefaultValueFactory = _ => defaultValue };

    private static async Task<int> RunAsync(
        ParseResult arguments,
        TimeProvider time,
        Func<SnapshotTransfer, Task<IReadOnlyList<SnapshotStatus>>> work,
        CancellationToken cancellationToken)
    {
        var options = new ConsulClientOptions
        {
            Address = arguments.GetValue(Address)!,
            Token = Variable("CONSUL_HTTP_TOKEN"),
            CaFile = Variable("CONSUL_CACERT"),
            TlsServerName = Variable("CONSUL_TLS_SERVER_NAME"),
        };
        try
        {
            using ConsulClient consul = ConsulClient.TryCreate(options, out string error) ?? throw new InvalidDataException(error);
            using S3Store? bucket = await OpenBucketAsync(arguments, cancellationToken).ConfigureAwait(false);
            ISnapshotStore store = bucket is null ? new FolderStore(arguments.GetValue(Folder)!) : bucket;
            var transfer = new SnapshotTransfer(consul, store, time);
            string report = SnapshotReport.Write(await work(transfer).ConfigureAwait(false));
            await Console.Out.WriteLineAsync(report, CancellationToken.None).ConfigureAwait(false);
            if (File.Exists(TerminationLog))
            {
                await File.WriteAllTextAsync(TerminationLog, report, CancellationToken.None).ConfigureAwait(false);
            }

            return 0;
        }
        catch (Exception failure) when (failure is ConsulException or IOException or InvalidDataException or UnauthorizedAccessException
            or ArgumentOutOfRangeException)
        {
            // The last lines of the log become the message in the status.
            await Console.Error.WriteLineAsync(failure.Message, CancellationToken.None).ConfigureAwait(false);
            return 1;
        }
        catch (Exception failure) when (failure is AmazonServiceException or AmazonClientException or HttpRequestException
            or TimeoutException)
        {
            string cause = failure is HttpRequestException ? failure.GetBaseException().Message : failure.Message;
            string message = $"S3 bucket {arguments.GetValue(Bucket)}: {cause}";
            await Console.Error.WriteLineAsync(message, CancellationToken.None).ConfigureAwait(false);
            return 1;
        }
    }

    private static async Task<S3Store?> OpenBucketAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (arguments.GetValue(Bucket) is not { } bucket)
        {
            return null;
        }

        var location = new S3Location(
            bucket,
            arguments.GetValue(BucketFolder)!.Trim('/'),
            arguments.GetValue(Region)!,
            arguments.GetValue(Endpoint),
            arguments.GetValue(PathStyle))
        {
            Encryption = arguments.GetValue(Encryption),
            KmsKeyId = arguments.GetValue(KmsKeyId),
        };
        var source = new S3Credentials(Variable);
        AWSCredentials credentials = arguments.GetValue(UseRole)
            ? await source.OfRoleAsync(location.Region, cancellationToken).ConfigureAwait(false)
            : source.OfKeys();
        return new S3Store(location, credentials);
    }

    /// <summary>A Secret that was created from a file often ends with a line break.</summary>
    private static string Variable(string name) => Environment.GetEnvironmentVariable(name)?.Trim() ?? "";
}
