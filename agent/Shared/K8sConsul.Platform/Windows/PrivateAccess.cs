using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace K8sConsul.Windows;

/// <summary>An access list that admits only this process's user, and SYSTEM and Administrators, which are like root.</summary>
[SupportedOSPlatform("windows")]
internal static class PrivateAccess
{
    private static readonly SecurityIdentifier[] _admitted =
    [
        CurrentUser(),
        new(WellKnownSidType.LocalSystemSid, domainSid: null),
        new(WellKnownSidType.BuiltinAdministratorsSid, domainSid: null),
    ];

    /// <summary>The file has the list when it appears: a handle that somebody had opened before would keep its rights.</summary>
    /// <param name="options">For writing, or for writing and reading.</param>
    public static FileStream Open(string path, FileStreamOptions options)
    {
        // This API refuses a size of 0, and 1 also means no buffer.
        int bufferSize = Math.Max(options.BufferSize, 1);
        FileSystemRights reading = options.Access == FileAccess.ReadWrite ? FileSystemRights.Read : FileSystemRights.ReadAttributes;
        FileSystemRights rights = FileSystemRights.Write | reading | FileSystemRights.Synchronize;
        FileMode mode = options.Mode == FileMode.Append ? FileMode.OpenOrCreate : options.Mode;
        if (mode == FileMode.Create)
        {
            // An overwritten file would keep its list, and another user may have made it.
            File.Delete(path);
            mode = FileMode.CreateNew;
        }

        FileSecurity list = Restricted(new FileSecurity(), InheritanceFlags.None);
        FileStream file = new FileInfo(path).Create(mode, rights, options.Share, bufferSize, options.Options, list);
        if (options.Mode == FileMode.Append)
        {
            file.Seek(0, SeekOrigin.End);
        }

        return file;
    }

    /// <summary>A folder that exists keeps its list.</summary>
    public static void CreateFolder(string path) => new DirectoryInfo(path).Create(
        Restricted(new DirectorySecurity(), InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit));

    public static bool IsOn(string path) => new FileInfo(path).GetAccessControl(AccessControlSections.Access)
        .GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
        .Cast<FileSystemAccessRule>()
        .All(static rule => rule.AccessControlType == AccessControlType.Deny || _admitted.Contains(rule.IdentityReference));

    /// <param name="isPrivate">False leaves only what the file inherits from its folder.</param>
    public static void Set(string path, bool isPrivate)
    {
        var list = new FileSecurity();
        if (isPrivate)
        {
            Restricted(list, InheritanceFlags.None);
        }
        else
        {
            // An empty list, to which Windows adds the folder's rules. An absent one would admit everybody.
            list.SetSecurityDescriptorSddlForm("D:", AccessControlSections.Access);
        }

        new FileInfo(path).SetAccessControl(list);
    }

    public static void Copy(string from, string to)
    {
        // Only a list that was changed is written, so the one that was read cannot be passed on.
        var list = new FileSecurity();
        byte[] former = new FileInfo(from).GetAccessControl(AccessControlSections.Access).GetSecurityDescriptorBinaryForm();
        list.SetSecurityDescriptorBinaryForm(former, AccessControlSections.Access);
        new FileInfo(to).SetAccessControl(list);
    }

    private static T Restricted<T>(T list, InheritanceFlags inheritance)
        where T : FileSystemSecurity
    {
        list.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (SecurityIdentifier identity in _admitted)
        {
            list.AddAccessRule(new FileSystemAccessRule(
                identity, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        }

        return list;
    }

    private static SecurityIdentifier CurrentUser()
    {
        using var identity = WindowsIdentity.GetCurrent();
        return identity.User!;
    }
}
