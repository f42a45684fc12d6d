using System.Text;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Membership.AutoJoin.Aws;

/// <summary>The keys of a profile in <c>~/.aws/credentials</c> or <c>~/.aws/config</c>.</summary>
internal static class SharedProfile
{
    private const string Default = "default";
    private const int FileBytesMax = 1024 * 1024;

    /// <summary>Ignoring one of these would sign with another identity than the profile means.</summary>
    private static readonly string[] _unsupported = ["role_arn", "credential_process", "sso_session", "sso_start_url"];

    /// <returns>Null if the profile has no credentials.</returns>
    public static AwsCredentials? Read(AwsHost host)
    {
        string name = host.Variable("AWS_PROFILE", "AWS_DEFAULT_PROFILE") ?? Default;
        string[] configSections = name == Default ? [Default, "profile " + Default] : ["profile " + name];
        Dictionary<string, string>? config = Section(ReadFile(host, "AWS_CONFIG_FILE", "config"), configSections);
        Dictionary<string, string>? keys = Section(ReadFile(host, "AWS_SHARED_CREDENTIALS_FILE", "credentials"), [name]);
        Dictionary<string, string>[] found = [.. new[] { keys, config }.OfType<Dictionary<string, string>>()];
        if (found.Length == 0 && name != Default)
        {
            throw new DiscoveryException($"the AWS profile {name} does not exist");
        }

        if (Array.Find(_unsupported, key => Array.Exists(found, section => section.ContainsKey(key))) is { } unsupported)
        {
            throw new DiscoveryException($"the AWS profile {name} uses {unsupported}, which is not supported; use exec= with AWS's CLI");
        }

        return found.Select(section => CredentialsIn(section, name)).FirstOrDefault(static credentials => credentials is not null);
    }

    private static AwsCredentials? CredentialsIn(Dictionary<string, string> section, string name)
    {
        string Value(string key) => section.GetValueOrDefault(key, string.Empty);

        string id = Value("aws_access_key_id");
        string secret = Value("aws_secret_access_key");
        if (id.Length == 0 && secret.Length == 0)
        {
            return null;
        }

        return id.Length > 0 && secret.Length > 0
            ? new AwsCredentials($"the profile {name}", id, secret, Value("aws_session_token"))
            : throw new DiscoveryException($"the AWS profile {name} needs both aws_access_key_id and aws_secret_access_key");
    }

    /// <returns>Empty if there is no such file.</returns>
    private static string ReadFile(AwsHost host, string variable, string name)
    {
        string? path = host.Variable(variable) ?? (host.Variable("HOME", "USERPROFILE") is { } home ? Path.Join(home, ".aws", name) : null);
        if (!File.Exists(path))
        {
            return string.Empty;
        }

        byte[] bytes = GoFile.TryReadAll(path, FileBytesMax, out string error) ?? throw new DiscoveryException(error);
        return Encoding.UTF8.GetString(bytes).TrimStart('\uFEFF');
    }

    /// <returns>The settings in the sections with one of these names. Null if there is none.</returns>
    private static Dictionary<string, string>? Section(string text, string[] names)
    {
        Dictionary<string, string>? settings = null;
        bool isInside = false;
        foreach (string line in text.Split('\n').Select(WithoutComment))
        {
            if (line is ['[', .. var header, ']'])
            {
                string name = string.Join(' ', header.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
                isInside = names.Contains(name, StringComparer.Ordinal);
                settings ??= isInside ? new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase) : null;
            }
            else if (isInside && line.Split('=', 2, StringSplitOptions.TrimEntries) is [var key, var value])
            {
                settings![key] = value.Trim('"');
            }
        }

        return settings;
    }

    /// <summary>A comment begins with <c>#</c> or <c>;</c>, at the start of the line or after a blank.</summary>
    private static string WithoutComment(string line)
    {
        for (int i = 0; i < line.Length; i++)
        {
            if (line[i] is '#' or ';' && (i == 0 || char.IsWhiteSpace(line[i - 1])))
            {
                return line[..i].Trim();
            }
        }

        return line.Trim();
    }
}
