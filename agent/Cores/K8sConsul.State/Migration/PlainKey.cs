using System.Text;
using System.Text.Unicode;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Migration;

/// <summary>
/// The record of a key that needs no conversion: its name is valid UTF-8, and it has only the fields that both products store. Keys are
/// most of a large snapshot, so they are read in place, and not as <see cref="Fields"/>.
/// </summary>
public ref struct PlainKey
{
    private ReadOnlySpan<byte> _name;
    private ReadOnlySpan<byte> _value;
    private ReadOnlySpan<byte> _session;
    private ulong _flags;
    private ulong _lockIndex;
    private ulong _createIndex;
    private ulong _modifyIndex;

    public readonly ItemId Id => new(ItemId.Key, Encoding.UTF8.GetString(_name));

    /// <summary>Whether a session holds it, or has held it since the last plain write.</summary>
    public readonly bool IsLock => !_session.IsEmpty || _lockIndex > 0;

    public readonly bool IsHeld => !_session.IsEmpty;

    public readonly ulong ModifyIndex => _modifyIndex;

    /// <returns>False for any other record.</returns>
    /// <exception cref="MsgPackFormatException">A field has the wrong type.</exception>
    public static bool TryRead(StateRecord record, out PlainKey key)
    {
        key = default;
        if (record.Type != CommandType.Kv)
        {
            return false;
        }

        var reader = new MsgPackReader(record.Body.Span);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> field = reader.ReadTextBytes();
            if (field.SequenceEqual("Key"u8))
            {
                key._name = reader.ReadBytesSpan();
            }
            else if (field.SequenceEqual("Value"u8))
            {
                key._value = reader.ReadBytesSpan();
            }
            else if (field.SequenceEqual("Session"u8))
            {
                key._session = reader.ReadBytesSpan();
            }
            else if (field.SequenceEqual("Flags"u8))
            {
                key._flags = reader.ReadUInt();
            }
            else if (field.SequenceEqual("LockIndex"u8))
            {
                key._lockIndex = reader.ReadUInt();
            }
            else if (field.SequenceEqual("CreateIndex"u8))
            {
                key._createIndex = reader.ReadUInt();
            }
            else if (field.SequenceEqual("ModifyIndex"u8))
            {
                key._modifyIndex = reader.ReadUInt();
            }
            else
            {
                return false;
            }
        }

        return Utf8.IsValid(key._name);
    }

    public static bool Is(StateRecord record) => TryRead(record, out _);

    /// <summary>Whether both are plain keys with the same fields, however each product has encoded them.</summary>
    public static bool AreEqual(StateRecord left, StateRecord right) =>
        TryRead(left, out PlainKey one)
        && TryRead(right, out PlainKey other)
        && one._name.SequenceEqual(other._name)
        && one._value.SequenceEqual(other._value)
        && one._session.SequenceEqual(other._session)
        && one._flags == other._flags
        && one._lockIndex == other._lockIndex
        && one._createIndex == other._createIndex
        && one._modifyIndex == other._modifyIndex;
}
