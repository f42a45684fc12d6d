using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;

namespace K8sConsul.TemplateRunner.Writing;

/// <summary>Whose a written file is to be, and who may do what with it.</summary>
/// <param name="Mode">None when the former one, or the usual one, is right.</param>
/// <param name="User">Null for whoever has it.</param>
/// <param name="Group">Null for whichever has it.</param>
internal readonly record struct Ownership(UnixFileMode Mode, int? User, int? Group)
{
    /// <summary>For a file that is made where it stays.</summary>
    public UnixFileMode NewFileMode => Mode != UnixFileMode.None ? Mode : FileModes.ReadableByAll;

    /// <exception cref="RenderFailedException">There is no such user or group.</exception>
    public static Ownership Of(TemplateConfig config, Owners owners)
    {
        if (!HostSystem.UsesLinuxCalls && config.User.Length + config.Group.Length > 0)
        {
            throw new RenderFailedException("a file's user and group can be set only on Linux");
        }

        return new Ownership(config.Perms, owners.UserOf(config.User), owners.GroupOf(config.Group));
    }

    public bool IsThatOf(FileState state)
    {
        return (Mode == UnixFileMode.None || FileModes.Satisfies(state.Mode, Mode))
            && (User is null || User == state.User)
            && (Group is null || Group == state.Group);
    }

    /// <summary>For a file that takes the place of another, and keeps of it what nobody wants otherwise.</summary>
    /// <param name="file">The new one.</param>
    /// <param name="destination">The path of the other one.</param>
    /// <param name="former">Null when there was none.</param>
    /// <exception cref="RenderFailedException">The owner that was asked for cannot be had.</exception>
    public void GiveTo(string file, string destination, FileState? former)
    {
        GiveOwner(file, former);
        if (Mode == UnixFileMode.None && former is { } state)
        {
            FileModes.Keep(file, destination, state.Mode);
        }
        else
        {
            FileModes.Set(file, NewFileMode);
        }
    }

    /// <summary>For a file that stays.</summary>
    /// <inheritdoc cref="GiveTo(string, string, FileState?)"/>
    public void GiveTo(string file)
    {
        GiveOwner(file, former: null);
        if (Mode != UnixFileMode.None)
        {
            FileModes.Set(file, Mode);
        }
    }

    /// <summary>The owner that was asked for must be had; the former one is kept if it may be given.</summary>
    private void GiveOwner(string file, FileState? former)
    {
        if (User is not null || Group is not null)
        {
            int user = User ?? former?.User ?? FileOwner.Unchanged;
            int error = NativeFiles.ChangeOwner(file, user, Group ?? former?.Group ?? FileOwner.Unchanged);
            if (error != 0)
            {
                throw new RenderFailedException($"chown {file}: {GoErrors.OfErrno(error)}");
            }
        }
        else if (former is { } state && HostSystem.UsesLinuxCalls)
        {
            // Only root may give files away; others write files that are theirs.
            _ = NativeFiles.ChangeOwner(file, state.User, state.Group);
        }
    }
}
