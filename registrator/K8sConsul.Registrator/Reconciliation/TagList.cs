using System.Text;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>Tags as people write them: separated by commas, where <c>\,</c> is a comma within a tag.</summary>
internal static class TagList
{
    /// <summary>In the order written, without empty ones. Blanks stay.</summary>
    public static List<string> Split(string text)
    {
        List<string> tags = [];
        var tag = new StringBuilder();
        for (int index = 0; index <= text.Length; index++)
        {
            if (index == text.Length || text[index] == ',')
            {
                if (tag.Length > 0)
                {
                    tags.Add(tag.ToString());
                    tag.Clear();
                }
            }
            else if (text[index] == '\\' && index + 1 < text.Length && text[index + 1] == ',')
            {
                tag.Append(',');
                index++;
            }
            else
            {
                tag.Append(text[index]);
            }
        }

        return tags;
    }
}
