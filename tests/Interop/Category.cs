// All tests of this project start processes, so `dotnet test` without a filter does not select them.
[assembly: AssemblyTrait("Category", "Process")]
