using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace ActorBroker.Tests.Interop.Packages;

/// <summary>Internal types may change in any release, so NuGet must not combine packages of different versions.</summary>
public sealed class PackageVersionTests
{
    private readonly Dictionary<string, Package> _packages =
        Directory.GetFiles(Feed.Source, "*.nupkg").Select(Read).ToDictionary(package => package.Id);

    [Fact]
    public void Packages_depend_on_the_exact_version_of_each_other()
    {
        var dependencies = _packages.Values.SelectMany(package => package.Dependencies).Where(each => _packages.ContainsKey(each.Id));
        Assert.Equal([$"[{Feed.Version}]"], dependencies.Select(dependency => dependency.Range).Distinct());
    }

    [Fact]
    public void A_package_that_sees_internals_reaches_their_package_through_exact_versions()
    {
        var friendships = (
            from owner in _packages.Values
            from friend in _packages.Values
            where owner.Friends.Intersect(friend.Assemblies).Any()
            select (Owner: owner.Id, Friend: friend.Id)).ToList();
        Assert.Contains(("ActorBroker.Client", "ActorBroker.Streams"), friendships);
        Assert.All(friendships, each => Assert.Contains(each.Owner, PinnedBy(each.Friend)));
    }

    private static Package Read(string path)
    {
        using var zip = ZipFile.OpenRead(path);
        using var nuspec = zip.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        var root = XElement.Load(nuspec);
        var names = root.Name.Namespace;
        // The tool has no lib folder, because it contains all its dependencies.
        var libraries = zip.Entries
            .Where(entry => entry.FullName.StartsWith("lib/", StringComparison.Ordinal) && Path.GetExtension(entry.Name) == ".dll")
            .ToList();
        return new(
            root.Descendants(names + "id").Single().Value,
            [.. root.Descendants(names + "dependency").Select(each => (each.Attribute("id")!.Value, each.Attribute("version")!.Value))],
            [.. libraries.Select(library => Path.GetFileNameWithoutExtension(library.Name))],
            [.. libraries.SelectMany(FriendsOf)]);
    }

    private static List<string> FriendsOf(ZipArchiveEntry library)
    {
        var bytes = new MemoryStream();
        using (var packed = library.Open()) packed.CopyTo(bytes);
        bytes.Position = 0;
        using var image = new PEReader(bytes);
        var metadata = image.GetMetadataReader();
        List<string> friends = [];
        foreach (var attribute in metadata.GetAssemblyDefinition().GetCustomAttributes().Select(metadata.GetCustomAttribute))
        {
            if (attribute.Constructor.Kind != HandleKind.MemberReference) continue;
            var type = (TypeReferenceHandle)metadata.GetMemberReference((MemberReferenceHandle)attribute.Constructor).Parent;
            if (metadata.GetString(metadata.GetTypeReference(type).Name) != nameof(InternalsVisibleToAttribute)) continue;
            var arguments = metadata.GetBlobReader(attribute.Value);
            arguments.ReadUInt16(); // The prolog precedes the arguments.
            friends.Add(arguments.ReadSerializedString() ?? "");
        }
        return friends;
    }

    /// <summary>The packages that a package depends on, directly or not, through exact versions only.</summary>
    private IEnumerable<string> PinnedBy(string package) => _packages[package].Dependencies
        .Where(dependency => _packages.ContainsKey(dependency.Id) && dependency.Range == $"[{Feed.Version}]")
        .SelectMany(dependency => PinnedBy(dependency.Id).Append(dependency.Id));

    /// <param name="Friends">The assemblies that may use the internals of this package.</param>
    private sealed record Package(string Id, (string Id, string Range)[] Dependencies, string[] Assemblies, string[] Friends);
}
