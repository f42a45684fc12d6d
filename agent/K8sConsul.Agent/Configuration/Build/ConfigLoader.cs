using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>A configuration with its warnings, or the refusal in Consul's words.</summary>
public sealed class ConfigOutcome
{
    private ConfigOutcome(RuntimeConfig? config, string error, ConfigWarnings warnings)
    {
        Config = config;
        Error = error;
        Warnings = warnings.All;
        Losses = warnings.Losses;
    }

    /// <summary>Null when refused.</summary>
    public RuntimeConfig? Config { get; }

    /// <summary>Empty when accepted. Texts of several mistakes end with an empty line.</summary>
    public string Error { get; }

    /// <summary>In the order they came up; also of a refused configuration.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>The <see cref="Warnings"/> that say that the agent runs without something that the configuration asks for.</summary>
    public IReadOnlySet<string> Losses { get; }

    /// <summary>The keys of all sources, merged; empty when refused.</summary>
    internal Settings Settings { get; private init; } = Settings.Empty;

    /// <summary>The path of the file that <see cref="Error"/> is about, if there is one. Unlike the error, it quotes no secret.</summary>
    internal string? FaultyFile { get; private init; }

    /// <summary>The machine that <see cref="Config"/> was built for; null when refused.</summary>
    internal ConfigHost? Host { get; private init; }

    internal static ConfigOutcome Accepted(RuntimeConfig config, Settings settings, ConfigHost host, ConfigWarnings warnings)
    {
        return new ConfigOutcome(config, string.Empty, warnings) { Settings = settings, Host = host };
    }

    internal static ConfigOutcome Refused(string error, ConfigWarnings warnings, string? file = null)
    {
        return new ConfigOutcome(null, error, warnings) { FaultyFile = file };
    }
}

/// <summary>Reads all sources, lays them over one another and makes a configuration of them.</summary>
/// <remarks>
/// Order: defaults, those of development mode, lists from flags, files as given, other flags, HCL fragments. Later wins.
/// </remarks>
public sealed class ConfigLoader(ConfigHost host)
{
    public ConfigOutcome Load(ConfigInputs inputs)
    {
        var warnings = new ConfigWarnings();
        if (inputs.Format is not ("" or "hcl" or "json"))
        {
            return ConfigOutcome.Refused(BadFormat, warnings);
        }

        if (!ConfigFiles.TryFind(inputs.Paths, inputs.Format, warnings, out List<ConfigSource> files, out string error))
        {
            return ConfigOutcome.Refused(error, warnings);
        }

        if (Merge(inputs, files, warnings, out Settings settings) is { } fault)
        {
            return ConfigOutcome.Refused(fault.Error, warnings, files.Contains(fault.Source) ? fault.Source.Name : null);
        }

        try
        {
            var builder = new RuntimeConfigBuilder(settings, host, inputs.DevMode, warnings);
            RuntimeConfig config = builder.Build();
            new ConfigValidation(config, settings, host, warnings).Check(builder.Facts);
            foreach (string spared in UnbuiltFeatures.SparedIn(settings))
            {
                warnings.AddLoss(spared);
            }

            return UnbuiltFeatures.MissedIn(settings) is { } missed
                ? ConfigOutcome.Refused(missed, warnings)
                : ConfigOutcome.Accepted(config, settings, host, warnings);
        }
        catch (ConfigRefusedException refused)
        {
            return ConfigOutcome.Refused(refused.Message, warnings);
        }
    }

    /// <summary>Whether the files define services or checks, and nothing else.</summary>
    public static bool HasOnlyDefinitions(ConfigInputs inputs)
    {
        var warnings = new ConfigWarnings();
        Settings settings = Settings.Empty;
        return ConfigFiles.TryFind(inputs.Paths, inputs.Format, warnings, out List<ConfigSource> files, out _)
            && Add(files, warnings, ref settings) is null
            && settings.Keys.Count > 0
            && settings.Keys.All(static key => key is "services" or "checks");
    }

    /// <summary>Whether a file of this name is read from a configuration folder.</summary>
    public static bool IsReadInFolder(string path) => ConfigFiles.HasFormat(path) && !EditorFiles.IsOne(Path.GetFileName(path));

    private const string BadFormat = "config: -config-format must be either 'hcl' or 'json'";

    /// <returns>Null if all sources could be read.</returns>
    private static SourceFault? Merge(ConfigInputs inputs, List<ConfigSource> files, ConfigWarnings warnings, out Settings settings)
    {
        settings = ConfigDefaults.Common;
        if (inputs.DevMode && Add([ConfigDefaults.Development], warnings, ref settings) is { } ofDefaults)
        {
            throw new InvalidOperationException($"the built-in defaults are wrong: {ofDefaults.Error}");
        }

        settings = Settings.Merge(settings, inputs.Flags.Lists);
        if (Add(files, warnings, ref settings) is { } ofFile)
        {
            return ofFile;
        }

        settings = Settings.Merge(settings, inputs.Flags.Values);
        return Add([.. inputs.HclFragments.Select((text, index) => ConfigSource.Fragment(index, text))], warnings, ref settings);
    }

    private static SourceFault? Add(IReadOnlyList<ConfigSource> sources, ConfigWarnings warnings, ref Settings settings)
    {
        foreach (ConfigSource source in sources)
        {
            if (!source.TryRead(warnings, out Settings later, out string error))
            {
                return new SourceFault(source, error);
            }

            settings = Settings.Merge(settings, later);
        }

        return null;
    }

    private sealed record SourceFault(ConfigSource Source, string Error);
}
