package display

// Enough is the property that the checker stats lists as checked. No vacuous result may list it.
const Enough = "enough operations and faults for a verdict"
