using System.Security.Cryptography;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Net.Tests;

public sealed class PemTextTests
{
    private static readonly string s_block = PemEncoding.WriteString("CERTIFICATE", new byte[100]) + "\n";

    [Fact]
    public void Text_that_every_parser_reads_is_unchanged()
    {
        foreach (string text in (string[])["", "no block", s_block.TrimEnd(), s_block.ReplaceLineEndings("\r\n"), $"# name\n{s_block}\n{s_block}"])
            Assert.Same(text, PemText.Normalize(text));
    }

    [Fact]
    public void Any_whitespace_around_the_lines_is_removed()
    {
        string[] separators = ["\n  ", "\n\t", " \n", " ", "\n\n"], lines = (s_block + s_block).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            string text = " " + string.Concat(lines.Select(line => line + separators[random.Next(separators.Length)]));
            Assert.Equal(s_block + s_block, PemText.Normalize(text));
        }
    }
}
