using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Operator.Snapshots.Storage;

/// <param name="Folder">The common start of the keys, without a final slash.</param>
/// <param name="Endpoint">Null: Amazon S3.</param>
public sealed record S3Location(string Bucket, string Folder, string Region, string? Endpoint, bool ForcePathStyle)
{
    /// <summary>The server-side encryption that uploads ask for. Null: the bucket decides.</summary>
    public string? Encryption { get; init; }

    public string? KmsKeyId { get; init; }
}

/// <summary>Snapshots in a bucket of Amazon S3 or of a compatible service.</summary>
public sealed class S3Store(S3Location location, AWSCredentials credentials) : ISnapshotStore, IDisposable
{
    private readonly AmazonS3Client _client = new(credentials, ConfigOf(location));
    private readonly string _keyPrefix = location.Folder.Length == 0 ? "" : location.Folder + "/";

    public string StagingFolder { get; } = Directory.CreateTempSubdirectory("consul-snapshot-").FullName;

    public async Task<IReadOnlyList<StoredFile>> ListAsync(string namePrefix, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = location.Bucket, Prefix = _keyPrefix + namePrefix, Delimiter = "/" };
        return await _client.Paginators.ListObjectsV2(request).S3Objects
            .Select(stored => new StoredFile(stored.Key[_keyPrefix.Length..], stored.Size ?? 0))
            .ToListAsync(cancellation)
            .ConfigureAwait(false);
    }

    public async Task PutAsync(string stagedPath, string name, CancellationToken cancellation)
    {
        await using FileStream file = File.OpenRead(stagedPath);
        byte[] digest = await MD5.HashDataAsync(file, cancellation).ConfigureAwait(false);
        file.Position = 0;
        var request = new PutObjectRequest
        {
            BucketName = location.Bucket,
            Key = _keyPrefix + name,
            InputStream = file,

            // With Content-MD5 the service refuses a damaged upload.
            MD5Digest = Convert.ToBase64String(digest),
            UseChunkEncoding = false,
            ServerSideEncryptionMethod = location.Encryption is { } method ? ServerSideEncryptionMethod.FindValue(method) : null,
            ServerSideEncryptionKeyManagementServiceKeyId = location.KmsKeyId,
        };
        await _client.PutObjectAsync(request, cancellation).ConfigureAwait(false);
    }

    public async Task<Stream> OpenAsync(string name, CancellationToken cancellation)
    {
        string path = Path.Combine(StagingFolder, name);
        using GetObjectResponse found =
            await _client.GetObjectAsync(location.Bucket, _keyPrefix + name, cancellation).ConfigureAwait(false);
        await found.WriteResponseStreamToFileAsync(path, append: false, cancellation).ConfigureAwait(false);
        return File.OpenRead(path);
    }

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        _client.DeleteObjectAsync(location.Bucket, _keyPrefix + name, cancellation);

    public void Dispose()
    {
        _client.Dispose();
        Directory.Delete(StagingFolder, recursive: true);
    }

    private static AmazonS3Config ConfigOf(S3Location location)
    {
        S3Credentials.DisableInstanceMetadata();
        AmazonS3Config config = location.Endpoint is null
            ? new() { RegionEndpoint = RegionEndpoint.GetBySystemName(location.Region) }
            : new() { ServiceURL = location.Endpoint, AuthenticationRegion = location.Region };
        config.ForcePathStyle = location.ForcePathStyle;

        // Not every compatible service has the newer checksum headers.
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        return config;
    }
}
