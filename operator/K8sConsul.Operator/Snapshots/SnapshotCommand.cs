using System.CommandLine;
using Amazon.Runtime;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Snapshots.Storage;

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

    public static Command Create()
    {
        var keep = new Option<int>("--keep") { Description = "How many snapshots are kept.", DefaultValueFactory = _ => 7 };
        var save = new Command("save", "Takes a snapshot.") { keep };
        save.SetAction((arguments, stop) =>
            RunAsync(arguments, transfer => transfer.BackUpAsync(arguments.GetValue(Backup)!, arguments.GetValue(keep), stop)));

        var file = new Option<string?>("--file") { Description = "The snapshot. Default: the newest of the backup." };
        var safety = new Option<string?>("--safety") { Description = "First save the present data in a file whose name begins with this." };
        var restore = new Command("restore", "Replaces all data by that of a snapshot.") { file, safety };
        restore.SetAction((arguments, stop) => RunAsync(
            arguments,
            transfer => transfer.RestoreAsync(arguments.GetValue(Backup)!, arguments.GetValue(file), arguments.GetValue(safety), stop)));

        foreach (Option common in (Option[])[Address, Backup, Folder, Bucket, BucketFolder, Region, Endpoint, PathStyle])
        {
            save.Add(common);
            restore.Add(common);
        }

        return new Command("snapshot", "Snapshots on a volume or in S3: for the Jobs of ConsulBackup and ConsulRestore.") { save, restore };
    }

    private static Option<string> Text(string name, string description, string defaultValue) =>
        new(name) { Description = description, DefaultValueFactory = _ => defaultValue };

    private static async Task<int> RunAsync(ParseResult arguments, Func<SnapshotTransfer, Task<IReadOnlyList<SnapshotStatus>>> work)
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
            using S3Store? bucket = OpenBucket(arguments);
            ISnapshotStore store = bucket is null ? new FolderStore(arguments.GetValue(Folder)!) : bucket;
            var transfer = new SnapshotTransfer(consul, store, TimeProvider.System);
            string report = SnapshotReport.Write(await work(transfer).ConfigureAwait(false));
            await Console.Out.WriteLineAsync(report).ConfigureAwait(false);
            if (File.Exists(TerminationLog))
            {
                await File.WriteAllTextAsync(TerminationLog, report).ConfigureAwait(false);
            }

            return 0;
        }
        catch (Exception failure) when (failure is ConsulException or IOException or InvalidDataException or UnauthorizedAccessException
            or ArgumentOutOfRangeException)
        {
            // The last lines of the log become the message in the status.
            await Console.Error.WriteLineAsync(failure.Message).ConfigureAwait(false);
            return 1;
        }
        catch (Exception failure) when (failure is AmazonServiceException or AmazonClientException or HttpRequestException
            or TimeoutException)
        {
            string cause = failure is HttpRequestException ? failure.GetBaseException().Message : failure.Message;
            await Console.Error.WriteLineAsync($"S3 bucket {arguments.GetValue(Bucket)}: {cause}").ConfigureAwait(false);
            return 1;
        }
    }

    private static S3Store? OpenBucket(ParseResult arguments)
    {
        if (arguments.GetValue(Bucket) is not { } bucket)
        {
            return null;
        }

        (string id, string key) = (Variable(SnapshotJob.AccessKeyId), Variable(SnapshotJob.SecretAccessKey));
        if (id.Length == 0 || key.Length == 0)
        {
            throw new AmazonClientException($"{SnapshotJob.AccessKeyId} and {SnapshotJob.SecretAccessKey} must be set");
        }

        var location = new S3Location(
            bucket,
            arguments.GetValue(BucketFolder)!.Trim('/'),
            arguments.GetValue(Region)!,
            arguments.GetValue(Endpoint),
            arguments.GetValue(PathStyle));
        string token = Variable(SnapshotJob.SessionToken);
        return new S3Store(location, token.Length == 0 ? new BasicAWSCredentials(id, key) : new SessionAWSCredentials(id, key, token));
    }

    /// <summary>A Secret that was created from a file often ends with a line break.</summary>
    private static string Variable(string name) => Environment.GetEnvironmentVariable(name)?.Trim() ?? "";
}
