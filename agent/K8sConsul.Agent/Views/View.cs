using K8sConsul.Server.Subscriptions;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Views;

/// <summary>Each token has its own view, also where the views share a <see cref="ViewCopy"/>.</summary>
internal readonly record struct ViewKey(Topic Topic, string Subject, string Token)
{
    public (Topic Topic, string Subject) Source => (Topic, Subject);

    /// <summary>Without the token's secret.</summary>
    public override string ToString() => $"{Topic.Name} {Subject}";
}

/// <summary>One token's subscription to a subject. <see cref="ViewStore"/> writes it under its lock; readers take no lock.</summary>
internal abstract class View(ulong id, ViewKey key)
{
    /// <summary>This object, its signal, and its places in the store's collections.</summary>
    private const int OwnBytes = 448;

    private volatile ServerContact? _contact;
    private volatile bool _isClosed;
    private volatile bool _isSetAside;

    public ulong Id => id;

    public ViewKey Key => key;

    public ChangeSignal Changed { get; } = new();

    /// <summary>The stream that delivered the content; null before the first snapshot.</summary>
    public ServerContact? Contact => _contact;

    public bool IsClosed => _isClosed;

    /// <summary>A server had no memory for it. Its content is not updated, and is read only while no stream works.</summary>
    public bool IsSetAside => _isSetAside;

    /// <summary>Its own memory, without that of the content.</summary>
    public long SizeBytes => OwnBytes + (sizeof(char) * (key.Subject.Length + key.Token.Length));

    /// <summary>Timestamp of the last read.</summary>
    public long LastUsed { get; set; }

    /// <summary>Time since the store was created at which the token expires.</summary>
    public TimeSpan TokenExpiry { get; set; } = TimeSpan.MaxValue;

    /// <summary>Where its content comes from. Only <see cref="ViewCopies"/> uses it.</summary>
    public ViewCopy? Copy { get; set; }

    public abstract ViewCopy NewCopy(ulong copyId, RecordPool pool);

    public void Show(ViewSnapshot snapshot, ServerContact contact)
    {
        SetContent(snapshot);
        _contact = contact;
        _isSetAside = false;
        Changed.Set();
    }

    public void SetAside()
    {
        _isSetAside = true;
        _contact = _contact?.AsLost();
    }

    /// <summary>Releases the content, since cached DNS answers may still refer to the view.</summary>
    public void Close()
    {
        SetContent(null);
        _isClosed = true;
        Changed.Set();
    }

    protected abstract void SetContent(ViewSnapshot? snapshot);
}

/// <inheritdoc/>
internal sealed class View<T>(ulong id, ViewKey key, Topic<T> topic) : View(id, key)
{
    private volatile ViewSnapshot<T>? _current;

    /// <summary>Null before the first snapshot, and once the view is closed.</summary>
    public ViewSnapshot<T>? Current => _current;

    public override ViewCopy NewCopy(ulong copyId, RecordPool pool) => new ViewCopy<T>(copyId, topic, Key.Subject, pool);

    protected override void SetContent(ViewSnapshot? snapshot) => _current = (ViewSnapshot<T>?)snapshot;
}
