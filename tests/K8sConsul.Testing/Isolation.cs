using System.Collections;
using System.Diagnostics;
using System.Net;
using System.Reflection;
using System.Runtime.InteropServices;
using Xunit.Sdk;
using Xunit.v3;

namespace K8sConsul.Testing;

/// <summary>
/// Separates a test process from its user's settings. xUnit runs it before the first test of each assembly, and after the last one.
/// </summary>
/// <remarks>
/// Tests and their child processes get no variable that the product reads, UTC, the locale C.UTF-8, and private folders as
/// <c>TMPDIR</c> and <c>HOME</c>. The test process uses no proxy, and finds host names only in <c>/etc/hosts</c>.
/// </remarks>
public sealed class Isolation : ITestPipelineStartup
{
    /// <summary>Tests create Unix sockets in the temporary folder, and the path of a socket has at most 104 or 108 bytes.</summary>
    private const int ParentLengthMax = 24;

    private static readonly string[] _settingPrefixes =
    [
        "ASPNETCORE_", "AWS_", "CNI_", "COMP_", "CONNECT_", "CONSUL_", "CT_", "ECS_", "KUBERNETES_", "LC_", "NOMAD_", "OPERATOR_", "OTEL_",
        "POD_", "RECOVERY_", "VAULT_",
    ];

    /// <summary>The other variables that begin with <c>K8SCONSUL_</c> are switches of the tests.</summary>
    private static readonly string[] _settings =
    [
        "BROWSER", "DISPLAY", "DOTNET_ENVIRONMENT", "HOSTNAME", "KUBECONFIG", "LANGUAGE", "NODE_NAME", "NO_COLOR", "NOTIFY_SOCKET", "SHELL",
        "WAYLAND_DISPLAY", "K8SCONSUL_AGENT_IP", "K8SCONSUL_CLUSTER", "K8SCONSUL_CONNECT", "K8SCONSUL_DNS_RESERVE",
        "K8SCONSUL_EXTERNAL_CHECKS", "K8SCONSUL_NODE_ID_SEED", "K8SCONSUL_POD_ANNOTATIONS", "K8SCONSUL_POD_IP",
        "K8SCONSUL_REGISTRATOR_WAIT", "K8SCONSUL_RESTART_GRACE", "K8SCONSUL_SHUTDOWN_DELAY",
    ];

    /// <summary>Programs of later tiers need these to download packages, to find their caches, and to outlive the test process.</summary>
    private static readonly string[] _toolVariables =
    [
        "HOME", "TMPDIR", "SSL_CERT_DIR", "SSL_CERT_FILE",
        "ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "all_proxy", "http_proxy", "https_proxy", "no_proxy",
    ];

    /// <summary>The user's values of the tool variables that were changed. Null stands for one that was not set.</summary>
    private static readonly Dictionary<string, string?> _userValues = new(StringComparer.Ordinal);

    private DirectoryInfo? _folder;

    private delegate int ConfigureLookup(string database, string sources);

    private delegate int SetVariable(string name, string value, int overwrite);

    /// <summary>Whether tests are kept from seeing the user's value of a variable.</summary>
    public static bool Hides(string name) => IsSetting(name) || _toolVariables.Contains(name);

    /// <summary>Gives a program the user's home, temporary folder, proxy and CAs, unless a test of the first tier starts it.</summary>
    public static void RestoreForLaterTier(ProcessStartInfo start)
    {
        if (CurrentTest.IsOfFirstTier)
        {
            return;
        }

        foreach ((string name, string? value) in _userValues)
        {
            if (value is null)
            {
                start.Environment.Remove(name);
            }
            else
            {
                start.Environment[name] = value;
            }
        }
    }

    public ValueTask StartAsync(IMessageSink diagnosticMessageSink)
    {
        IDictionary variables = Environment.GetEnvironmentVariables();
        foreach (string name in variables.Keys.Cast<string>().Where(IsSetting))
        {
            Environment.SetEnvironmentVariable(name, value: null);
        }

        Environment.SetEnvironmentVariable("LANG", "C.UTF-8");
        UseUtc();
        HttpClient.DefaultProxy = new WebProxy();

        // An assembly without tests of the first tier starts tools in many ways, so it keeps what they need.
        if (Assembly.GetEntryAssembly()?.IsDefined(typeof(CiTierAttribute)) != true)
        {
            ReplaceToolVariables();
            ResolveFromHostsFileOnly();
        }

        return ValueTask.CompletedTask;
    }

    public ValueTask StopAsync()
    {
        try
        {
            if (_folder is not null && !HasMounts(_folder))
            {
                _folder.Delete(recursive: true);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The verdict must not depend on a background task that still writes there.
            Console.Error.WriteLine($"cannot remove {_folder}: {failure.Message}");
        }

        return ValueTask.CompletedTask;
    }

    /// <summary>.NET's configuration reads names such as <c>Consul__Address</c> and <c>services__web__http__0</c>.</summary>
    private static bool IsSetting(string name) =>
        _settings.Contains(name)
        || Array.Exists(_settingPrefixes, prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        || name.IndexOf("__", StringComparison.Ordinal) > 0;

    /// <summary>The C library has its own copy of the variables. .NET passes it local times when it checks certificates.</summary>
    private static void UseUtc()
    {
        Environment.SetEnvironmentVariable("TZ", "UTC");
        TimeZoneInfo.ClearCachedData();
        FindInLibc<SetVariable>("setenv")?.Invoke("TZ", "UTC", overwrite: 1);
        FindInLibc<Action>("tzset")?.Invoke();
    }

    private void ReplaceToolVariables()
    {
        // Windows has other variables for its folders, and runs only the portable tests.
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        string parent = Path.GetTempPath() is { Length: <= ParentLengthMax } usual ? usual : "/tmp";
        foreach (string name in _toolVariables)
        {
            _userValues[name] = Environment.GetEnvironmentVariable(name);
            Environment.SetEnvironmentVariable(name, value: null);
        }

        Environment.SetEnvironmentVariable("TMPDIR", parent);
        _folder = Directory.CreateTempSubdirectory("k8c-");

        // The mode of /tmp, because later tiers run programs as other users.
        _folder.UnixFileMode = (UnixFileMode)Convert.ToInt32("1777", 8);
        Environment.SetEnvironmentVariable("TMPDIR", _folder.FullName);
        Environment.SetEnvironmentVariable("HOME", Directory.CreateTempSubdirectory("home-").FullName);
    }

    /// <summary>Replaces the line "hosts" of nsswitch.conf for this process. Only glibc has the function.</summary>
    private static void ResolveFromHostsFileOnly() => FindInLibc<ConfigureLookup>("__nss_configure_lookup")?.Invoke("hosts", "files");

    private static T? FindInLibc<T>(string name)
        where T : Delegate =>
        NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), name, out nint function)
            ? Marshal.GetDelegateForFunctionPointer<T>(function)
            : null;

    /// <summary>A failed test of a later tier can leave a mount, and the files behind it are not ours to delete.</summary>
    private static bool HasMounts(DirectoryInfo folder) =>
        OperatingSystem.IsLinux() && File.ReadAllText("/proc/self/mounts").Contains($"/{folder.Name}/", StringComparison.Ordinal);
}
