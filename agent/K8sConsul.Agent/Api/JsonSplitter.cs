using System.Buffers;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Api;

/// <summary>Takes the objects out of a large list or map in a JSON text while it arrives, so that only one of them is in memory.</summary>
/// <remarks>It follows only strings and brackets. The parser checks the syntax of each object, and of the rest.</remarks>
/// <param name="before">The text right before that list or map, without white space. Empty if it is the whole text.</param>
/// <param name="take">Gets each object.</param>
internal sealed class JsonSplitter(ReadOnlyMemory<byte> before, Action<GoJsonValue> take)
{
    private readonly ArrayBufferWriter<byte> _rest = new();
    private readonly ArrayBufferWriter<byte> _item = new();

    /// <summary>The depth of the objects that are taken out. The list or map is the whole text, or a member of it.</summary>
    private readonly int _itemDepth = before.IsEmpty ? 1 : 2;

    private int _depth;
    private bool _isInCollection;
    private bool _isInItem;
    private bool _isInString;
    private bool _isEscaped;

    /// <exception cref="GoJsonException">An object is malformed.</exception>
    public void Feed(ReadOnlySpan<byte> piece)
    {
        foreach (byte next in piece)
        {
            if (_isInString)
            {
                _isInString = _isEscaped || next != '"';
                _isEscaped = !_isEscaped && next == '\\';
                Keep(next);
            }
            else if (next is (byte)'{' or (byte)'[')
            {
                Open(next);
            }
            else if (next is (byte)'}' or (byte)']')
            {
                Close(next);
            }
            else if (next is not ((byte)' ' or (byte)'\t' or (byte)'\r' or (byte)'\n'))
            {
                _isInString = next == '"';
                Keep(next);
            }
        }
    }

    /// <returns>The text without the objects, which have become null.</returns>
    /// <exception cref="GoJsonException">The text is malformed, or has ended early.</exception>
    public GoJsonValue Finish() => GoJsonParser.Parse(_rest.WrittenSpan);

    private void Open(byte bracket)
    {
        if (_depth == _itemDepth - 1)
        {
            _isInCollection = _rest.WrittenSpan.EndsWith(before.Span);
        }
        else if (_depth == _itemDepth)
        {
            _isInItem = _isInCollection && bracket == '{';
        }

        _depth++;
        Keep(bracket);
    }

    private void Close(byte bracket)
    {
        Keep(bracket);
        _depth--;
        if (_isInItem && _depth == _itemDepth)
        {
            take(GoJsonParser.Parse(_item.WrittenSpan));
            _item.ResetWrittenCount();
            _isInItem = false;
            _rest.Write("null"u8);
        }
    }

    private void Keep(byte next)
    {
        ArrayBufferWriter<byte> target = _isInItem ? _item : _rest;
        target.GetSpan(1)[0] = next;
        target.Advance(1);
    }
}
