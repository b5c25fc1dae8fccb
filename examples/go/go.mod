module example.com/orders

go 1.19

require almadia.dev/almadia v0.0.0

// protoc writes the stubs there; see README.md.
replace almadia.dev/almadia => ./target/src/almadia.dev/almadia
