using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Unit.Docs;

/// <summary>Checks the Markdown files of the repository, and the places that name them. It does not follow links to the web.</summary>
public sealed partial class LinkTests
{
    private static readonly string[] Unversioned =
        [".git", "bin", "obj", "node_modules", "_site", "_api", "data", "cluster-data", "dist", "packages", "TestResults"];

    private static readonly string[] TextFiles = [".cs", ".conf", ".md", ".js", ".html", ".sh", ".yaml", ".yml", ".service", ".csproj"];

    private static readonly string[] Files = [.. FilesIn(Repository.PathOf())];

    private static readonly string[] Pages = [.. Files.Where(file => file.EndsWith(".md", StringComparison.Ordinal))];

    [Fact]
    public void Each_link_leads_to_a_file_and_to_one_of_its_headings() => AssertNone(
        "These links are dead:",
        from page in Pages
        from link in LinksOf(page)
        where !Path.Exists(link.File) || (link.Anchor.Length > 0 && !AnchorsOf(link.File).Contains(link.Anchor))
        select $"{Shown(page)}: {Shown(link.File)}#{link.Anchor}");

    [Fact]
    public void Each_page_that_code_or_configuration_names_exists() => AssertNone(
        "These pages do not exist:",
        from file in Files
        where TextFiles.Contains(Path.GetExtension(file))
        from named in PathOfPage().Matches(File.ReadAllText(file))
        where !File.Exists(Repository.PathOf(named.Value))
        select $"{Shown(file)}: {named.Value}");

    [Theory]
    [InlineData("tutorials")]
    [InlineData("how-to")]
    [InlineData("reference")]
    [InlineData("explanation")]
    [InlineData("samples")]
    [InlineData("internals")]
    public void Each_page_is_in_the_index_of_its_part_and_in_the_menu_of_the_site(string part)
    {
        var folder = Repository.PathOf("docs", part);
        var index = Repository.PathOf("docs", part, "index.md");
        var listed = LinksOf(index).Select(link => link.File).Append(index).ToHashSet();
        var menu = File.ReadAllText(Path.Combine(folder, "toc.yml"));
        AssertNone(
            $"index.md or toc.yml of docs/{part} lacks these pages:",
            from page in Pages
            where page.StartsWith(folder, StringComparison.Ordinal)
            let name = Path.GetRelativePath(folder, page).Replace('\\', '/')
            where !listed.Contains(page) || !menu.Contains($"href: {name}", StringComparison.Ordinal)
            select name);
    }

    [Fact]
    public void The_README_has_at_most_150_lines() => Assert.InRange(File.ReadAllLines(Repository.PathOf("README.md")).Length, 1, 150);

    [Fact]
    public void The_README_of_a_package_has_no_relative_link_because_a_package_page_could_not_follow_it() => AssertNone(
        "These files have relative links:",
        from project in Directory.GetDirectories(Repository.PathOf("src"))
        let readme = Path.Combine(project, "README.md")
        where File.Exists(readme) && LinksOf(readme).Any()
        select Shown(readme));

    private static void AssertNone(string title, IEnumerable<string> problems)
    {
        var all = problems.ToList();
        Assert.True(all.Count == 0, string.Join('\n', all.Prepend(title)));
    }

    private static string Shown(string file) => Path.GetRelativePath(Repository.PathOf(), file);

    private static IEnumerable<string> FilesIn(string folder) => Directory.GetFiles(folder).Concat(
        Directory.GetDirectories(folder).Where(child => !Unversioned.Contains(Path.GetFileName(child))).SelectMany(FilesIn));

    private static string ProseOf(string page) => FencedCode().Replace(File.ReadAllText(page), "");

    private static IEnumerable<(string File, string Anchor)> LinksOf(string page) =>
        from link in RelativeLink().Matches(InlineCode().Replace(ProseOf(page), ""))
        let file = link.Groups["file"].Value
        select (file.Length == 0 ? page : Path.GetFullPath(file, Path.GetDirectoryName(page)!), link.Groups["anchor"].Value);

    /// <summary>GitHub and docfx write a heading in lower case, without punctuation, and with dashes for spaces.</summary>
    private static IEnumerable<string> AnchorsOf(string page) =>
        from heading in Heading().Matches(ProseOf(page))
        select Punctuation().Replace(heading.Groups[1].Value.Trim().ToLowerInvariant(), "").Replace(' ', '-');

    [GeneratedRegex(@"^ *```.*?^ *```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex FencedCode();

    [GeneratedRegex(@"`[^`\n]*`|^    .*$", RegexOptions.Multiline)]
    private static partial Regex InlineCode();

    [GeneratedRegex(@"\]\((?!\w+:)(?<file>[^)#\s]*)(#(?<anchor>[^)\s]*))?\)")]
    private static partial Regex RelativeLink();

    [GeneratedRegex("^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w -]")]
    private static partial Regex Punctuation();

    [GeneratedRegex(@"(?<![\w/])(docs|ops)/[\w/-]+\.md")]
    private static partial Regex PathOfPage();
}
